// Command encryptvideo runs ffmpeg and encrypts its output as a recording connector does. Its
// arguments are the file key in hexadecimal, the duration, and the options of ffmpeg.
package main

import (
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/videofile"
)

func main() {
	if err := run(os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		fmt.Fprintln(os.Stderr, "encryptvideo:", err)
		os.Exit(1)
	}
}

func run(keyText, durationText string, options []string) error {
	key, err := hex.DecodeString(keyText)
	if err != nil {
		return err
	}
	duration, err := time.ParseDuration(durationText)
	if err != nil {
		return err
	}
	w, err := videofile.NewWriter(os.Stdout, key)
	if err != nil {
		return err
	}
	ffmpeg := exec.Command("ffmpeg", slices.Concat(options, videofile.FFmpegOutput, []string{"pipe:1"})...)
	ffmpeg.Stdout, ffmpeg.Stderr = w, os.Stderr
	if err := ffmpeg.Run(); err != nil {
		return err
	}
	return w.Finish(duration)
}
