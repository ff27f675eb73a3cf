package stats

// Wanted is the size that autoscaling wants for a topology. It is not modified after it was made.
type Wanted struct {
	Tasks   map[string]int // of each component that is scaled, if there were enough processors
	Workers int
}
