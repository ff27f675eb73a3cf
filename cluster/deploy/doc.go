// Package deploy installs a cluster of agents on machines that are reached by ssh, and keeps it in the state that a file
// describes.
//
// The wanted state is a File, read from cluster.yaml. Keys and certificates are made once and stored in a folder beside it
// (Vault). The state of a host is described by Facts, which a script collects. Plan compares the two and returns the necessary
// steps. It is pure, so a second run has no steps, and a dry run can show them. A Deployment carries them out with a Shell,
// normally the ssh command.
//
// A file may describe machines on EC2 instead of hosts. Each of those sets itself up with the same scripts (Node).
//
// Scripts are constant texts for any sh (scripts/*.sh). Values are passed to them as quoted variables and on standard input. So
// command lines never contain secrets or text from a file (remote.go).
package deploy
