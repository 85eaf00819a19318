package main

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

type kubeCommand struct {
	AssignData kubeAssignData `cmd:"" help:"Give a data directory on the node to the relay's user. An init container runs this as root."`
}

type kubeAssignData struct {
	Dir  string `arg:"" help:"The data directory." placeholder:"DIR"`
	User int    `arg:"" help:"Numeric ID of the user and of its group." placeholder:"ID"`
}

// Run changes the owner. Kubernetes creates a hostPath volume for root, and does not apply fsGroup to it.
func (c kubeAssignData) Run() error {
	entries, err := os.ReadDir(c.Dir)
	if info, statErr := os.Stat(c.Dir); statErr == nil && int(info.Sys().(*syscall.Stat_t).Uid) == c.User {
		return nil
	}
	if err == nil && len(entries) > 0 {
		err = fmt.Errorf("it has files of another user; set the chart's dataPath to a new directory, or run `chown -R %d:%[1]d` on it", c.User)
	}
	if err == nil {
		err = os.Chmod(c.Dir, 0o700) // first, because only the owner may
	}
	if err == nil {
		err = os.Chown(c.Dir, c.User, c.User)
	}
	if errors.Is(err, os.ErrPermission) {
		err = fmt.Errorf("%w; if SELinux denies it, label the directory for containers, or set the chart's keepAllocations=false", err)
	}
	if err != nil {
		return fmt.Errorf("assign the data directory %s: %w", c.Dir, err)
	}
	return nil
}
