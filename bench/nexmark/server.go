package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// cost is what one run of a query took.
type cost struct {
	CPU  float64 `json:"cpu_s"`
	Wall float64 `json:"wall_s"`
	Peak float64 `json:"peak_mb"` // resident memory, in MiB
}

// server is a peer's process that answers each line of JSON with one. It exits at the end of its input.
type server struct {
	cmd      *exec.Cmd
	requests io.WriteCloser
	replies  *bufio.Reader
}

func startServer(ctx context.Context, program string, arguments ...string) (*server, error) {
	s := &server{cmd: exec.CommandContext(ctx, program, arguments...)}
	s.cmd.Stderr = os.Stderr
	var err error
	if s.requests, err = s.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	stdout, err := s.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	s.replies = bufio.NewReader(stdout)
	return s, s.cmd.Start()
}

func (s *server) ask(request any) (cost, error) {
	if err := json.NewEncoder(s.requests).Encode(request); err != nil {
		return cost{}, err
	}
	line, err := s.replies.ReadBytes('\n')
	if err != nil {
		return cost{}, fmt.Errorf("%s has exited: %w", s.cmd.Path, err)
	}
	var reply struct {
		cost
		Error string `json:"error"`
	}
	if err := json.Unmarshal(line, &reply); err != nil {
		return cost{}, fmt.Errorf("reply %q: %w", line, err)
	}
	if reply.Error != "" {
		return cost{}, errors.New(reply.Error)
	}
	return reply.cost, nil
}

// Close ends the process and waits for it.
func (s *server) Close() error { return errors.Join(s.requests.Close(), s.cmd.Wait()) }
