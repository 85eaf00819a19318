package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/turn/coturn"
)

type configImport struct {
	File       string   `arg:"" help:"coturn's configuration file." placeholder:"FILE"`
	Output     string   `short:"o" placeholder:"FILE" help:"Write to this new file, readable only by its owner, instead of standard output."`
	MediaPorts []string `placeholder:"PORTS" help:"UDP ports or ranges of a media server on the relay's machine, which clients may then reach, such as 10000 or 20000-40000."`

	CoturnVersion coturn.Version `placeholder:"VERSION" help:"Version of coturn that ran with the file, such as 4.6.1, whose defaults apply (default: that of the installed turnserver, or else the newest)."`
}

// Run writes the converted configuration, and the notes to standard error.
func (c configImport) Run(env Environment) error {
	f, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, coturn.MaxSize+1))
	if err != nil {
		return err
	}
	if c.CoturnVersion == (coturn.Version{}) {
		c.CoturnVersion = coturn.DetectVersion(context.Background(), "turnserver")
	}
	result, err := coturn.Convert(c.File, text, coturn.Options{MediaPorts: c.MediaPorts, Version: c.CoturnVersion})
	if err == nil {
		_, err = config.Load("the converted configuration", []byte(result.TOML))
	}
	if err != nil {
		fmt.Fprintln(env.Err, err)
		return Failed{Code: 1}
	}
	result.NoteMissingFiles()
	for _, note := range result.Notes {
		fmt.Fprintln(env.Err, env.Edition.RenameCommands(note.Format(c.File)))
	}
	header, settings, _ := strings.Cut(result.TOML, "\n") // the settings have secrets, which may contain anything
	result.TOML = env.Edition.RenameCommands(header) + "\n" + settings
	if c.Output == "" {
		_, err = io.WriteString(env.Out, result.TOML)
		return err
	}
	out, err := os.OpenFile(c.Output, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // it holds secrets
	if err != nil {
		return err
	}
	_, err = out.WriteString(result.TOML)
	return errors.Join(err, out.Close())
}
