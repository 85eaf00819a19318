package main

import (
	"os"
	"strings"
)

// smallPrograms are the servers that have only a part of the features.
var smallPrograms = []string{"sotto-edge", "sotto-turn"}

// writeProgram writes the tarball of one of smallPrograms.
func (r *release) writeProgram(program, arch string) error {
	path, err := r.compile(program, "linux", arch)
	if err != nil {
		return err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	dependencies, err := r.listDependencies(path, program == "sotto-edge")
	if err != nil {
		return err
	}
	licenses, err := r.collectLicenses(dependencies, false)
	if err != nil {
		return err
	}
	manual, err := r.readManual(target{licenses: licenses})
	if err != nil {
		return err
	}
	name := strings.TrimPrefix(program, "sotto-") + "_" + arch // a pattern for the tarball of sotto, *_linux_ARCH.tar.gz, must not match
	archive, err := r.createTar(r.nameArtifact(name), append(manual, entry{path: program, mode: 0o755, content: binary}))
	if err != nil {
		return err
	}
	return r.writeArtifact(name+".tar.gz", compress(archive))
}
