package main

import (
	"errors"
	"os"
	"strings"
)

// The programs of a release.
const (
	fullProgram   = "sotto"
	edgeProgram   = "sotto-edge"
	relayProgram  = "sotto-turn"
	clientProgram = "sotto-client"
)

var allPrograms = []string{fullProgram, edgeProgram, relayProgram, clientProgram}

// descriptions has the package descriptions of the servers that have only a part of the features.
var descriptions = map[string]string{
	edgeProgram: "video meeting server with end-to-end encryption, without accounts\n" +
		"One process contains a WebRTC SFU, a web client and a TURN relay. Several form\na cluster in which meetings survive the loss of a machine.",
	relayProgram: "TURN relay that forwards in the kernel\n" +
		"A relay for Synapse, Nextcloud Talk, Jitsi and other WebRTC applications. It\ncan import the configuration of coturn.",
}

// writeProgram writes the SBOM, the package and the tarball of sotto-edge or sotto-turn.
func (r *release) writeProgram(program, arch string) (t target, err error) {
	path, err := r.compile(program, "linux", arch)
	if err != nil {
		return t, err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return t, err
	}
	dependencies, err := r.listDependencies(program, path)
	if err != nil {
		return t, err
	}
	t = target{program, arch, binary, formatNotices(dependencies)}
	manual, err := r.readManual(t)
	if err != nil {
		return t, err
	}
	dir := strings.TrimPrefix(program, "sotto-") // in deploy
	unitFiles, err := r.readTracked("deploy/"+dir+"/sotto*", "deploy/"+dir+"/sysusers.conf")
	if err != nil {
		return t, err
	}
	manual = append(manual, unitFiles...)
	name := dir + "_" + arch // a pattern for the tarball of sotto, *_linux_ARCH.tar.gz, must not match
	archive, err := r.createTar(r.nameArtifact(name), append(manual, entry{path: program, mode: 0o755, content: binary}))
	if err != nil {
		return t, err
	}
	return t, errors.Join(r.writeSBOM(t, dependencies), r.writeArtifact(name+".tar.gz", compress(archive)), r.writeDeb(t, debPackage{description: descriptions[program], scripts: dir}, dir))
}
