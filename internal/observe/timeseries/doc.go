// Package timeseries stores the counts of a topology's workers on one node, and how they changed over time, in files of limited
// size:
//
//	DIR/past/word-count-17/now        the current totals, and which worker processes they include
//	DIR/past/word-count-17/1s.ring    the totals at every second, for ten minutes
//	DIR/past/word-count-17/10s.ring   every 10 s, for three hours
//	DIR/past/word-count-17/60s.ring   every minute, for a day
//
// All files have the same format (see ring). The reader uses the complete records and ignores damaged ones. Files are not synced
// to the disk: if the agent is killed, nothing is lost; if the machine loses power, some seconds are. The agent of the node
// writes the files with a Recorder. Others read them as a History.
package timeseries
