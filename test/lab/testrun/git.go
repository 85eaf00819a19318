package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// listChangedFiles returns the files that differ from a commit, uncommitted and untracked ones included.
func listChangedFiles(commit string) ([]string, error) {
	changed, err := listGitFiles("diff", "-z", "--name-only", "--no-renames", "--end-of-options", commit, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := listGitFiles("ls-files", "-z", "--others", "--exclude-standard")
	return append(changed, untracked...), err
}

// listSourceFiles returns the files that git does not ignore.
func listSourceFiles() ([]string, error) {
	return listGitFiles("ls-files", "-z", "--cached", "--others", "--exclude-standard")
}

// hashFiles returns a hash of each file that git does not ignore.
func hashFiles() (map[string]string, error) {
	names, err := listSourceFiles()
	hashes := map[string]string{}
	for _, name := range names {
		if content, err := os.ReadFile(name); err == nil { // otherwise it is deleted, or a link to a directory
			hashes[name] = fmt.Sprintf("%.8x", sha256.Sum256(content))
		}
	}
	return hashes, err
}

func listGitFiles(args ...string) ([]string, error) {
	out, err := readOutput("git", args...)
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), err
}

func readOutput(program string, args ...string) ([]byte, error) {
	out, err := exec.Command(program, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, fmt.Errorf("%s %s: %s", program, args[0], strings.TrimSpace(string(exit.Stderr)))
	}
	return out, err
}
