package multilang

import "strconv"

// frameEnd follows the JSON text of a frame. Hosts only write LF, because several libraries do not recognise other
// line breaks here.
const frameEnd = "\n" + terminator + "\n"

// AppendTuple appends the frame of a tuple for a bolt. values is the text of a JSON array, as in Message.Tuple or
// from AppendValues; nil for a tuple without values. It is not checked.
func AppendTuple(dst []byte, id uint64, comp, stream string, task int, values []byte) []byte {
	dst = appendTupleID(dst, id)
	dst = AppendString(dst, comp)
	dst = append(dst, `,"stream":`...)
	dst = AppendString(dst, stream)
	dst = append(dst, `,"task":`...)
	dst = strconv.AppendInt(dst, int64(task), 10)
	dst = append(dst, `,"tuple":`...)
	if values == nil {
		dst = append(dst, "[]"...)
	}
	dst = append(dst, values...)
	return append(dst, "}"+frameEnd...)
}

// AppendBatch appends the beginning of a frame with tuples of one source for a bolt (FeatureBatch). first is the ID
// of the first tuple; the others have consecutive IDs. The caller must then call AppendBatched for each tuple, and
// AppendBatchEnd.
func AppendBatch(dst []byte, first uint64, comp, stream string, task int) []byte {
	dst = append(dst, `{"first":`...)
	dst = strconv.AppendUint(dst, first, 10)
	dst = append(dst, `,"comp":`...)
	dst = AppendString(dst, comp)
	dst = append(dst, `,"stream":`...)
	dst = AppendString(dst, stream)
	dst = append(dst, `,"task":`...)
	dst = strconv.AppendInt(dst, int64(task), 10)
	return append(dst, `,"batch":[`...)
}

// AppendBatched appends the values of the n-th tuple of a frame, from 0. values is as in AppendTuple.
func AppendBatched(dst []byte, n int, values []byte) []byte {
	if n > 0 {
		dst = append(dst, ',')
	}
	if values == nil {
		dst = append(dst, "[]"...)
	}
	return append(dst, values...)
}

// AppendBatchEnd appends the end of a frame with tuples.
func AppendBatchEnd(dst []byte) []byte { return append(dst, "]}"+frameEnd...) }

// AppendTick appends the frame of a tick. secs is the component's topology.tick.tuple.freq.secs. Libraries recognise
// a tick by the component, stream and task of Storm's Constants.
func AppendTick(dst []byte, id uint64, secs int) []byte {
	dst = appendTupleID(dst, id)
	dst = append(dst, `"__system","stream":"__tick","task":-1,"tuple":[`...)
	dst = strconv.AppendInt(dst, int64(secs), 10)
	return append(dst, "]}"+frameEnd...)
}

// AppendHeartbeat appends the frame of a heartbeat for a bolt, which answers with a sync. The component is null, but
// the key must be there.
func AppendHeartbeat(dst []byte, id uint64) []byte {
	dst = appendTupleID(dst, id)
	return append(dst, `null,"stream":"__heartbeat","task":-1,"tuple":[]}`+frameEnd...)
}

// appendTupleID appends the beginning of a tuple, up to its component. The ID is a string, because JavaScript would
// round a number.
func appendTupleID(dst []byte, id uint64) []byte {
	dst = append(dst, `{"id":"`...)
	dst = strconv.AppendUint(dst, id, 10)
	return append(dst, `","comp":`...)
}

// AppendTaskIDs appends the frame with the tasks that have received an emitted tuple.
func AppendTaskIDs(dst []byte, tasks []int32) []byte {
	dst = append(dst, '[')
	for i, t := range tasks {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = strconv.AppendInt(dst, int64(t), 10)
	}
	return append(dst, "]"+frameEnd...)
}

// AppendNext appends the frame that asks a spout for tuples.
func AppendNext(dst []byte) []byte { return appendCommand(dst, "next", emptyID) }

// AppendCredit appends the frame that reports ended trees to a spout and asks it for up to n tuples (FeatureBatch).
// acks and fails have the Message.ID of the emits.
func AppendCredit(dst []byte, n int, acks, fails [][]byte) []byte {
	dst = append(dst, `{"command":"next","id":"","n":`...)
	dst = strconv.AppendInt(dst, int64(n), 10)
	dst = appendIDs(dst, `,"acks":[`, acks)
	dst = appendIDs(dst, `,"fails":[`, fails)
	return append(dst, "}"+frameEnd...)
}

// appendIDs appends a list under its key, or nothing if the list is empty.
func appendIDs(dst []byte, key string, ids [][]byte) []byte {
	if len(ids) == 0 {
		return dst
	}
	for i, id := range ids {
		if i == 0 {
			dst = append(dst, key...)
		} else {
			dst = append(dst, ',')
		}
		dst = append(dst, id...)
	}
	return append(dst, ']')
}

// AppendActivate appends the frame that tells a spout that its topology is active.
func AppendActivate(dst []byte) []byte { return appendCommand(dst, "activate", emptyID) }

// AppendDeactivate appends the frame that tells a spout that its topology is paused.
func AppendDeactivate(dst []byte) []byte { return appendCommand(dst, "deactivate", emptyID) }

// AppendSeek appends the frame that tells a spout where its source is to go on (FeaturePosition). position is the Params of a
// Position message.
func AppendSeek(dst, position []byte) []byte {
	dst = append(dst, `{"command":"seek","id":"","position":`...)
	dst = append(dst, position...)
	return append(dst, "}"+frameEnd...)
}

// StateValue is a value that a key has in a bolt's state.
type StateValue struct {
	State string
	Value []byte // JSON text; nil: none
}

// ExpiresPrefix, followed by the name of a state, is the StateValue.State whose value says when that state expires, in milliseconds since 1970.
// Only bolts with collections get it.
const ExpiresPrefix = "gstorm.expires."

// AppendStates appends the frame that answers a Get (FeatureState): the values of each of its keys, in their order. The answers are
// written in the order of the gets, before tuples that wait.
func AppendStates(dst []byte, keys [][]StateValue) []byte {
	dst = append(dst, `{"command":"values","values":[`...)
	for i, values := range keys {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendStates(dst, values)
	}
	return append(dst, "]}"+frameEnd...)
}

// AppendNoStates is AppendStates for so many keys while no key at all has a value.
func AppendNoStates(dst []byte, keys int) []byte {
	dst = AppendStates(dst, make([][]StateValue, keys))
	return append(dst[:len(dst)-len("}"+frameEnd)], `,"empty":true}`+frameEnd...)
}

func appendStates(dst []byte, values []StateValue) []byte {
	dst = append(dst, '{')
	first := true
	for _, v := range values {
		if v.Value == nil {
			continue
		}
		if !first {
			dst = append(dst, ',')
		}
		first = false
		dst = append(AppendString(dst, v.State), ':')
		dst = append(dst, v.Value...)
	}
	return append(dst, '}')
}

// AppendSpoutAck appends the frame that tells a spout that a tuple's tree is complete. rawID is Message.ID of its emit.
func AppendSpoutAck(dst, rawID []byte) []byte { return appendCommand(dst, "ack", rawID) }

// AppendSpoutFail appends the frame that tells a spout that a tuple's tree has failed. rawID is Message.ID of its emit.
func AppendSpoutFail(dst, rawID []byte) []byte { return appendCommand(dst, "fail", rawID) }

// AppendLevel appends the frame that sets a component's log level (FeatureLevel): debug, info, warn or error; ""
// restores the level from before the first such frame. It is not answered, and may come between any two other frames.
func AppendLevel(dst []byte, level string) []byte {
	dst = append(dst, `{"command":"level","level":`...)
	dst = AppendString(dst, level)
	return append(dst, "}"+frameEnd...)
}

// AppendProfile appends the frame that has a component sample where its time goes for some more seconds (FeatureProfile). It is not answered,
// and may come between any two other frames.
func AppendProfile(dst []byte, seconds int) []byte {
	dst = append(dst, `{"command":"profile","seconds":`...)
	dst = strconv.AppendInt(dst, int64(seconds), 10)
	return append(dst, "}"+frameEnd...)
}

// AppendFlush appends the frame that has a bolt handle the tuples that it gathers (FeatureFlush). It is not answered.
func AppendFlush(dst []byte) []byte { return append(dst, `{"command":"flush"}`+frameEnd...) }

// AppendEvict appends the frame that has a bolt evict the cached keys that it has not used since the last such frame (FeatureEvict). It is not
// answered.
func AppendEvict(dst []byte) []byte { return append(dst, `{"command":"evict"}`+frameEnd...) }

// AppendResume appends the frame after which a bolt no longer returns tuples because of its failure of the tuple id (FeatureOrder).
// It is not answered.
func AppendResume(dst []byte, id uint64) []byte {
	return appendCommand(dst, "resume", strconv.FormatUint(id, 10))
}

// emptyID is the ID of commands that need none. Storm writes the key anyway.
const emptyID = `""`

func appendCommand[T string | []byte](dst []byte, command string, id T) []byte {
	dst = append(dst, `{"command":"`...)
	dst = append(dst, command...)
	dst = append(dst, `","id":`...)
	dst = append(dst, id...)
	return append(dst, "}"+frameEnd...)
}
