// Package sdkcommand implements `sotto sdk`.
package sdkcommand

import (
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/web"
)

// Command writes the npm package that the binary embeds.
type Command struct {
	File string `arg:"" help:"The file to write, such as sotto-sdk.tgz. Install it with npm install FILE." placeholder:"FILE"`
}

// Run writes the package.
func (c Command) Run() error {
	archive, err := web.PackSDK()
	if err != nil {
		return fmt.Errorf("pack the SDK: %w", err)
	}
	return os.WriteFile(c.File, archive, 0o644)
}
