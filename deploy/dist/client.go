package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"os"
)

// writeClient writes the archive of sotto-client for a platform.
func (r *release) writeClient(system, arch string) error {
	path, err := r.compile("sotto-client", system, arch)
	if err != nil {
		return err
	}
	program := entry{path: "sotto-client", mode: 0o755}
	if system == "windows" {
		program.path += ".exe"
	}
	if program.content, err = os.ReadFile(path); err != nil {
		return err
	}
	dependencies, err := r.listDependencies(clientProgram, path)
	if err != nil {
		return err
	}
	sbom, err := r.encodeSBOM(target{program: clientProgram, arch: arch, binary: program.content}, system, dependencies)
	if err != nil {
		return err
	}
	entries, err := r.readTracked("LICENSE", "docs/use/sotto-client.md")
	if err != nil {
		return err
	}
	r.redirectLinks(entries)
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, e := range append(entries, program, newFile("THIRD-PARTY-LICENSES", formatNotices(dependencies)), newFile("sotto-client.cdx.json", sbom)) {
		header := &zip.FileHeader{Name: e.path, Method: zip.Deflate, Modified: r.time}
		header.SetMode(e.mode)
		file, err := w.CreateHeader(header)
		if err == nil {
			_, err = file.Write(e.content)
		}
		if err != nil {
			return errors.Join(err, w.Close())
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	suffix := "client_" + system + "_" + arch
	if system != "linux" {
		suffix += "_untested"
	}
	return r.writeArtifact(suffix+".zip", archive.Bytes())
}
