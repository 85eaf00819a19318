package main

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// webNotices has a section for each npm package that the web build has bundled.
const webNotices = "web/dist/third-party-licenses.txt"

// dependency is a library in the binary.
type dependency struct {
	ecosystem     string // the type of its package URL: golang or npm
	name, version string
	license       string // SPDX expression, if the package declares one
	notices       string // of an npm package
}

// listDependencies returns the Go modules that are linked into a binary, and the npm packages of the
// web client if it embeds that.
func (r *release) listDependencies(binary string, hasWebClient bool) ([]dependency, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	all := []dependency{{"golang", "stdlib", strings.TrimPrefix(info.GoVersion, "go"), "BSD-3-Clause", ""}}
	for _, module := range info.Deps {
		all = append(all, dependency{ecosystem: "golang", name: module.Path, version: module.Version})
	}
	if !hasWebClient {
		return all, nil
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
		all = append(all, dependency{"npm", fields[0], fields[1], fields[2], notices})
	}
	return all, nil
}

// writeSBOM writes a CycloneDX document.
func (r *release) writeSBOM(t target, dependencies []dependency) error {
	var components []cdx.Component
	var references []string
	for _, d := range dependencies {
		escape := strings.NewReplacer("@", "%40", "+", "%2B").Replace
		purl := "pkg:" + d.ecosystem + "/" + escape(d.name) + "@" + escape(d.version)
		c := cdx.Component{BOMRef: purl, PackageURL: purl, Type: cdx.ComponentTypeLibrary, Name: d.name, Version: d.version}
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
		Properties: &[]cdx.Property{{Name: "sotto:revision", Value: r.commit}, {Name: "sotto:platform", Value: "linux/" + t.arch}},
	}}
	bom.Components, bom.Dependencies = &components, &[]cdx.Dependency{{Ref: t.program, Dependencies: &references}}
	var document bytes.Buffer
	if err := cdx.NewBOMEncoder(&document, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_5); err != nil {
		return err
	}
	return r.writeFile(r.nameProgramArtifact(t.program, t.arch+".cdx.json"), document.Bytes())
}

var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)`)

// wordListCredits is the license of the word list that the binary embeds to reject weak passwords.
const wordListCredits = "internal/feature/identity/strength/CREDITS"

// collectLicenses returns the license texts of the dependencies, and of the word list and the prompts that
// the services embed.
func (r *release) collectLicenses(dependencies []dependency, hasServices bool) ([]byte, error) {
	args := []string{"list", "-m", "-f", "{{.Path}} {{.Dir}}"}
	for _, d := range dependencies {
		if d.ecosystem == "golang" && d.name != "stdlib" {
			args = append(args, d.name)
		}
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
	var text bytes.Buffer
	for _, d := range dependencies {
		fmt.Fprintf(&text, "==== %s\n\n", strings.TrimSpace(d.name+" "+d.version+" "+d.license))
		if d.ecosystem != "golang" {
			fmt.Fprintf(&text, "%s\n", d.notices)
			continue
		}
		entries, err := os.ReadDir(dirs[d.name])
		if err != nil {
			return nil, fmt.Errorf("license of %s: %w", d.name, err)
		}
		for _, e := range entries {
			if !e.IsDir() && licenseFile.MatchString(e.Name()) {
				content, err := os.ReadFile(filepath.Join(dirs[d.name], e.Name()))
				if err != nil {
					return nil, err
				}
				fmt.Fprintf(&text, "%s\n", content)
			}
		}
	}
	if !hasServices {
		return text.Bytes(), nil
	}
	credits, err := os.ReadFile(filepath.Join(r.root, wordListCredits))
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(&text, "==== password word list\n\n%s\n", credits)
	if credits, err = os.ReadFile(filepath.Join(r.root, "internal/feature/sip/prompt/audio/CREDITS")); err != nil {
		return nil, err
	}
	fmt.Fprintf(&text, "==== telephone prompts\n\n%s\n", credits)
	return text.Bytes(), nil
}
