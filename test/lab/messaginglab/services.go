//go:build linux

package messaginglab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// OfficerFiles returns the credentials of two officers of the KMS, whom the first call appoints.
func (l *Lab) OfficerFiles(ctx context.Context) (files []string, err error) {
	for _, name := range []string{"olga", "otto"} {
		file := filepath.Join(l.lab.Dir, name+".officer")
		if files = append(files, file); exists(file) {
			continue
		}
		credential, err := l.Run(ctx, "kms", "officers", "add", name, "--config", l.ConfigFile)
		if err != nil {
			return nil, err
		}
		if err := os.WriteFile(file, []byte(credential), 0o600); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// ApproveService runs `sotto content enable` as both officers.
func (l *Lab) ApproveService(ctx context.Context, service string, flags ...string) error {
	officers, err := l.OfficerFiles(ctx)
	for _, file := range officers {
		if _, err := l.Run(ctx, append([]string{"content", "enable", service, "--config", l.ConfigFile, "--officer-file", file}, flags...)...); err != nil {
			return err
		}
	}
	return err
}

// EnableService approves a plaintext service, and waits until the appliance's child runs it.
func (l *Lab) EnableService(ctx context.Context, service string) error {
	if err := l.ApproveService(ctx, service); err != nil {
		return err
	}
	return l.AwaitService(ctx, service, true)
}

// AwaitService waits until clients see a plaintext service as running, or as not running.
func (l *Lab) AwaitService(ctx context.Context, service string, running bool) error {
	return must.Poll(ctx, func() error {
		services, err := l.Admin.Services().List(ctx)
		if err == nil && slices.Contains(services, service) != running {
			err = fmt.Errorf("the running services are %q", services)
		}
		return err
	})
}
