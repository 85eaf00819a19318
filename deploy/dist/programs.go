package main

import (
	"os"
	"strings"
)

// smallPrograms are the servers that have only a part of the features.
var smallPrograms = []string{"sotto-edge", relayProgram}

// relayProgram also has a package and an image.
const relayProgram = "sotto-turn"

// writeProgram writes the tarball of one of smallPrograms.
func (r *release) writeProgram(program, arch string) (t target, err error) {
	path, err := r.compile(program, "linux", arch)
	if err != nil {
		return t, err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return t, err
	}
	dependencies, err := r.listDependencies(path, program == "sotto-edge")
	if err != nil {
		return t, err
	}
	licenses, err := r.collectLicenses(dependencies, false)
	if err != nil {
		return t, err
	}
	t = target{program, arch, binary, licenses}
	manual, err := r.readManual(t)
	if err != nil {
		return t, err
	}
	units := []string{"deploy/edge"}
	if program == relayProgram {
		units = []string{"deploy/turn/sotto*", "deploy/turn/sysusers.conf"}
	}
	unitFiles, err := r.readTracked(units...)
	if err != nil {
		return t, err
	}
	manual = append(manual, unitFiles...)
	name := strings.TrimPrefix(program, "sotto-") + "_" + arch // a pattern for the tarball of sotto, *_linux_ARCH.tar.gz, must not match
	archive, err := r.createTar(r.nameArtifact(name), append(manual, entry{path: program, mode: 0o755, content: binary}))
	if err != nil {
		return t, err
	}
	return t, r.writeArtifact(name+".tar.gz", compress(archive))
}
