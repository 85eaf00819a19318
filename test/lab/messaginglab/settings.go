//go:build linux

package messaginglab

import (
	"context"
	"fmt"
)

// ConfigureService has both officers set a service's settings, each of the form NAME=VALUE.
func (l *Lab) ConfigureService(ctx context.Context, service string, settings ...string) error {
	officers, err := l.OfficerFiles(ctx)
	for _, file := range officers {
		if out, err := l.Run(ctx, append([]string{"kms", "settings", "set", "--config", l.ConfigFile, "--officer-file", file, service}, settings...)...); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
	}
	return err
}
