package state

// Carried is the name of the state that has the tuples which a bolt had not answered at the checkpoint. The key [TASK] lists the chunks
// of a task's tuples in their order, and [TASK,CHUNK] has one of them. TASK is the task's index.
const Carried = "gstorm.carried"

// Version is the name of the state that has the versions of a bolt's declared states. The key is ["NAME"], and the value an integer above 1.
// A state without such a value has version 1.
const Version = "gstorm.version"

// Description is the Component of the value that describes what the other values mean. Its key is []. Versions of gstorm that do not know it
// take it for the state of a component that the topology no longer has, and keep it.
const Description = "gstorm.description"

// Letters is the Component of the values that are dead letters. Each has the key ["ID"], and the number of its own format. Versions of gstorm
// that do not know them keep them, like a Description.
const Letters = "gstorm.letters"

// NewestFormat is the highest format of stored state that this version reads.
const NewestFormat = 2

// Format returns the lowest format of stored state that can have values of a state. A version that only reads lower formats would
// lose these values, or misread migrated ones, so a store records the format before it stores one.
func Format(state string) int {
	if kind, _ := CollectionOf(state); state == Carried || state == Version || kind != "" {
		return 2
	}
	return 1
}
