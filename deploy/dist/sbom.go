package main

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/google/licensecheck"
)

// webNotices has a section for each npm package that the web build has bundled.
const webNotices = "web/dist/third-party-licenses.txt"

// generic is the ecosystem of a dependency that has no package of its own.
const generic = "generic"

// dependency is a library or data in the binary.
type dependency struct {
	ecosystem     string // the type of its package URL: golang, npm or generic
	name, version string
	license       string // SPDX expression; empty: unknown
	notices       string
	credits       string // of data: the file with its notices
}

// listDependencies returns the Go modules that are linked into a program, and what it embeds.
func (r *release) listDependencies(program, binary string) ([]dependency, error) {
	all, err := r.listModules(binary)
	if err != nil || program == relayProgram {
		return all, err
	}
	text, err := os.ReadFile(filepath.Join(r.root, webNotices))
	if err != nil {
		return nil, err
	}
	for _, section := range strings.Split("\n"+string(text), "\n==== ")[1:] {
		heading, notices, _ := strings.Cut(section, "\n\n")
		fields := strings.SplitN(heading, " ", 3)
		if len(fields) != 3 {
			return nil, fmt.Errorf("%s: heading %q lacks a name, a version or a license", webNotices, heading)
		}
		all = append(all, dependency{ecosystem: "npm", name: fields[0], version: fields[1], license: fields[2], notices: notices + "\n"})
	}
	libraries, err := r.listWebAssemblyLibraries()
	if all = append(all, libraries...); err != nil || program != fullProgram {
		return all, err
	}
	for _, data := range serviceData {
		credits, err := os.ReadFile(filepath.Join(r.root, data.credits))
		if err != nil {
			return nil, err
		}
		data.notices = string(credits) + "\n"
		all = append(all, data)
	}
	return all, nil
}

func (r *release) writeSBOM(t target, dependencies []dependency) error {
	document, err := r.encodeSBOM(t, "linux", dependencies)
	if err != nil {
		return err
	}
	return r.writeFile(r.nameProgramArtifact(t.program, t.arch+".cdx.json"), document)
}

// encodeSBOM returns a CycloneDX document.
func (r *release) encodeSBOM(t target, system string, dependencies []dependency) ([]byte, error) {
	var components []cdx.Component
	var references []string
	for _, d := range dependencies {
		escape := strings.NewReplacer("@", "%40", "+", "%2B").Replace
		purl := strings.TrimSuffix("pkg:"+d.ecosystem+"/"+escape(d.name)+"@"+escape(d.version), "@")
		c := cdx.Component{BOMRef: purl, PackageURL: purl, Type: cdx.ComponentTypeLibrary, Name: d.name, Version: d.version}
		if d.credits != "" {
			c.Type = cdx.ComponentTypeData
		}
		if d.license != "" {
			c.Licenses = &cdx.Licenses{{Expression: d.license}}
		}
		components, references = append(components, c), append(references, purl)
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Timestamp: r.time.Format(time.RFC3339), Component: &cdx.Component{
		BOMRef: t.program, Type: cdx.ComponentTypeApplication, Name: t.program, Version: r.version,
		Licenses:   &cdx.Licenses{{Expression: "Apache-2.0"}},
		Hashes:     &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: fmt.Sprintf("%x", sha256.Sum256(t.binary))}},
		Properties: &[]cdx.Property{{Name: "sotto:revision", Value: r.commit}, {Name: "sotto:platform", Value: system + "/" + t.arch}},
	}}
	bom.Components, bom.Dependencies = &components, &[]cdx.Dependency{{Ref: t.program, Dependencies: &references}}
	var document bytes.Buffer
	err := cdx.NewBOMEncoder(&document, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_5)
	return document.Bytes(), err
}

var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)`)

// listModules returns the Go modules of a binary, with the licenses that their files have.
func (r *release) listModules(binary string) ([]dependency, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	modules, args := []dependency{{ecosystem: "golang", name: "stdlib", version: strings.TrimPrefix(info.GoVersion, "go")}}, []string{"list", "-m", "-f", "{{.Path}} {{.Dir}}"}
	for _, module := range info.Deps {
		modules, args = append(modules, dependency{ecosystem: "golang", name: module.Path, version: module.Version}), append(args, module.Path)
	}
	list, err := r.run(nil, goCommand(), args...)
	if err != nil {
		return nil, err
	}
	goroot, err := r.run(nil, goCommand(), "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	dirs := map[string]string{}
	for line := range strings.Lines(list + "stdlib " + goroot) {
		name, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
		dirs[name] = dir
	}
	for i := range modules {
		m := &modules[i]
		if m.notices, err = readNotices(dirs[m.name]); err != nil {
			return nil, fmt.Errorf("license of %s: %w", m.name, err)
		}
		m.license = identifyLicenses(m.notices)
	}
	return modules, nil
}

func readNotices(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	var text strings.Builder
	for _, e := range entries {
		if !e.IsDir() && licenseFile.MatchString(e.Name()) {
			content, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return "", err
			}
			fmt.Fprintf(&text, "%s\n", content)
		}
	}
	return text.String(), err
}

// identifyLicenses takes all licenses in a text to apply, because it cannot tell a choice between them.
func identifyLicenses(notices string) string {
	var ids []string
	for _, match := range licensecheck.Scan([]byte(notices)).Match {
		if !match.IsURL {
			ids = append(ids, match.ID)
		}
	}
	slices.Sort(ids)
	return strings.Join(slices.Compact(ids), " AND ")
}

func formatNotices(dependencies []dependency) []byte {
	var text bytes.Buffer
	for _, d := range dependencies {
		if d.ecosystem != generic || d.notices != "" {
			fmt.Fprintf(&text, "==== %s\n\n%s", strings.Join(strings.Fields(d.name+" "+d.version+" "+d.license), " "), d.notices)
		}
	}
	return text.Bytes()
}
