// Package storm answers the REST of Storm's UI (org.apache.storm.daemon.ui.resources.StormApiResource), so that what reads it works
// with gstorm, too. Answers have all fields that Storm has, under its names. Fields that mean nothing here are 0 or empty. The
// differences are in docs/reference/storm-rest.md.
//
// To add a field of Storm, add it to testdata/storm-rest.txt. The test names the routes whose answers lack it.
package storm
