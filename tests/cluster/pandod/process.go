// Package pandod starts, signals and waits for processes of the server.
package pandod

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// Process is one process of pandod.
type Process struct {
	command *exec.Cmd
	ended   chan struct{} // closed when the process has ended
	log     string        // path
}

// Start starts `binary FLAG…` and appends its output to the file `log`. `environment` has further
// variables, as NAME=VALUE.
func Start(binary, log string, environment []string, flags ...string) (*Process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	command := exec.Command(binary, flags...)
	command.Stdout, command.Stderr = out, out
	command.Env = append(withoutPandoVariables(os.Environ()), environment...)
	// Kills the server when the test ends, however that happens.
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &Process{command: command, ended: make(chan struct{}), log: log}
	go func() {
		_ = command.Wait() // ProcessState has the exit status
		close(p.ended)
	}()
	return p, nil
}

func withoutPandoVariables(environment []string) []string {
	var kept []string
	for _, variable := range environment {
		if !strings.HasPrefix(variable, "PANDO_") {
			kept = append(kept, variable)
		}
	}
	return kept
}

func (p *Process) PID() int { return p.command.Process.Pid }

// Running reports whether the process has not ended yet.
func (p *Process) Running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// Signal sends a signal. It does nothing if the process has ended.
func (p *Process) Signal(signal syscall.Signal) error {
	if err := p.command.Process.Signal(signal); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// Wait waits for the end of the process and returns its exit status, or -1 if a signal has ended
// it. It fails after `timeout`.
func (p *Process) Wait(timeout time.Duration) (int, error) {
	select {
	case <-p.ended:
		return p.command.ProcessState.ExitCode(), nil
	case <-time.After(timeout):
		return 0, fmt.Errorf("pandod (pid %d, %s) still runs after %v", p.PID(), p.log, timeout)
	}
}

// Kill sends SIGKILL, and waits for the end of the process.
func (p *Process) Kill() error {
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	_, err := p.Wait(10 * time.Second)
	return err
}
