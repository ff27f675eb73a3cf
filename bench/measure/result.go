package measure

// Result is the result of one run of one engine. The run prints it as a line of JSON at its end. A figure that an
// engine does not have is 0.
type Result struct {
	Engine string `json:"engine"`
	// Sentences is the number of completely handled sentences per second: acked, or without acking, with all words
	// counted.
	Sentences float64 `json:"sentences_s"`
	// Slowest and Fastest are the lowest and highest rate of the quarters of the measured time.
	Slowest float64 `json:"slowest_s"`
	Fastest float64 `json:"fastest_s"`
	// Tuples is the number of tuples per second that bolts have handled: sentences and words.
	Tuples float64 `json:"tuples_s"`

	CPU      float64 `json:"cpu"`       // cores that the engine itself kept busy
	ChildCPU float64 `json:"child_cpu"` // and the processes of its components
	RSS      float64 `json:"rss_mb"`    // memory of the engine at the end of the measured time, in MiB
	ChildRSS float64 `json:"child_rss_mb"`

	// Start is the time from the start of the process to the first ack, or without acking, to the first counted word.
	Start float64 `json:"start_ms"`
	// The latency is the time from when a sentence was due to its ack. It is only measured at a fixed rate.
	P50  float64 `json:"p50_ms"`
	P99  float64 `json:"p99_ms"`
	P999 float64 `json:"p999_ms"`

	// The pause is how long a checkpoint stops the tasks, if that was measured.
	PauseP50 float64 `json:"pause_p50_ms,omitempty"`
	PauseP99 float64 `json:"pause_p99_ms,omitempty"`

	// TreeBytes is the heap memory of a pending tree with its tuple, if that was measured.
	TreeBytes float64 `json:"tree_bytes"`

	Emitted uint64 `json:"emitted"` // sentences of the whole run
	Counted uint64 `json:"counted"` // words, as the count bolt has them at the end
	Failed  uint64 `json:"failed"`  // trees that failed or timed out
	// Error is why there is no result, or why it must not be used.
	Error string `json:"error,omitempty"`
}
