// Command dist builds the files of a release: Debian packages, tarballs, an OCI image, SBOMs, the SDK,
// sotto-edge, sotto-turn, sotto-client, and the signed checksums, apt index, update feed and manifest of the web client.
// It is a module of its own, so that its dependencies are not the appliance's.
//
// The same commit and Go toolchain give the same bytes. All timestamps are the commit's, or
// SOURCE_DATE_EPOCH, except in the feed and the apt index.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

const homepage = "https://github.com/sotto-edge/sotto"

// release describes what is being built.
type release struct {
	root, out, work string // the checkout, the output and a temporary directory
	number          string // replaces the source's version number
	binary          string // is packaged instead of a new build
	withRelay       bool   // sotto-turn is built although binary is set
	programs        []string
	key, aptKey     string
	feedDays        int

	version, commit string
	time            time.Time // of the files
	versionTime     time.Time // orders the builds of one version number
	packages        []byte    // the index of the apt repository
}

func main() {
	var r release
	flag.StringVar(&r.root, "root", "../..", "the checkout")
	flag.StringVar(&r.out, "out", "../../dist", "output directory; the files of an earlier release in it are removed")
	flag.StringVar(&r.number, "version", "", "semantic version (default: internal/version/VERSION)")
	flag.StringVar(&r.binary, "binary", "", "for tests: package this native binary, and write no image and no other program")
	flag.BoolVar(&r.withRelay, "with-turn", false, "with -binary: also build the files of sotto-turn")
	flag.StringVar(&r.aptKey, "apt-key", "", "OpenPGP secret key that signs the apt repository (default without -key: a development key)")
	flag.IntVar(&r.feedDays, "feed-days", 90, "days until the update feed expires")
	archs := flag.String("arch", "amd64 arm64", "architectures, separated by spaces or commas")
	clients := flag.String("client-os", "linux darwin windows", "systems for which sotto-client is built, separated by spaces")
	flag.StringVar(&r.key, "key", "", "SSH key that signs the checksums, the feed and the manifest (default: a development key, .tools/release-key)")
	programs := flag.String("programs", "", "programs to build, separated by spaces or commas (default: "+strings.Join(allPrograms, " ")+")")
	flag.Parse()
	r.programs = strings.Fields(strings.ReplaceAll(*programs, ",", " "))
	if err := r.build(strings.Fields(strings.ReplaceAll(*archs, ",", " ")), strings.Fields(*clients)); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

var semanticVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)

func (r *release) build(archs, clientSystems []string) (err error) {
	if r.number != "" && !semanticVersion.MatchString(r.number) {
		return fmt.Errorf("version %q: want one such as 1.2.3 or 1.2.3-rc.1", r.number)
	}
	if r.feedDays < 1 {
		return errors.New("the feed must be valid for at least one day")
	}
	if err := r.selectPrograms(); err != nil {
		return err
	}
	if r.binary != "" {
		archs = []string{runtime.GOARCH}
	}
	if len(archs) == 0 {
		return errors.New("no architecture was given")
	}
	for _, arch := range archs {
		if arch != "amd64" && arch != "arm64" {
			return fmt.Errorf("architecture %q: want amd64 or arm64", arch)
		}
	}
	if r.root, err = filepath.Abs(r.root); err != nil {
		return err
	}
	if err := errors.Join(r.readCommit(), r.readVersionTime(), r.ensureDevelopmentKeys()); err != nil {
		return err
	}
	if r.work, err = os.MkdirTemp("", "sotto-dist-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.work)
	generated, err := r.generateDocuments()
	if err != nil {
		return err
	}
	if err := r.clearOutput(); err != nil {
		return err
	}
	images := map[string][]target{}
	for _, arch := range archs {
		for _, program := range r.programs {
			var t target
			switch program {
			case fullProgram:
				t, err = r.buildTarget(arch, generated)
			case clientProgram:
				for _, system := range clientSystems {
					err = errors.Join(err, r.writeClient(system, arch))
				}
			default:
				t, err = r.writeProgram(program, arch)
			}
			if err != nil {
				return fmt.Errorf("%s for %s: %w", program, arch, err)
			}
			if program != clientProgram && (program != fullProgram || r.binary == "") {
				images[program] = append(images[program], t)
			}
		}
	}
	for program, targets := range images {
		if err := r.writeImage(program, targets); err != nil {
			return fmt.Errorf("image of %s: %w", program, err)
		}
	}
	if slices.Contains(r.programs, fullProgram) {
		err = errors.Join(r.writeArtifact("sdk.tgz", generated["sdk"]), r.writeFeed(archs))
	}
	return errors.Join(err, r.writePublicKey(), r.writeChecksums(), r.writeManifest(), r.writeRepository(archs))
}

// selectPrograms validates the programs, and puts them into the order of allPrograms.
func (r *release) selectPrograms() error {
	for _, program := range r.programs {
		if !slices.Contains(allPrograms, program) {
			return fmt.Errorf("program %q: want one of %s", program, strings.Join(allPrograms, ", "))
		}
	}
	if r.binary != "" {
		if r.programs = append(r.programs, fullProgram); r.withRelay {
			r.programs = append(r.programs, relayProgram)
		}
	}
	r.programs = slices.DeleteFunc(slices.Clone(allPrograms), func(p string) bool { return len(r.programs) > 0 && !slices.Contains(r.programs, p) })
	return nil
}

// target is the binary of one architecture.
type target struct {
	program, arch    string
	binary, licenses []byte
}

// buildTarget writes the SBOM, the package and the tarball of an architecture.
func (r *release) buildTarget(arch string, generated map[string][]byte) (t target, err error) {
	path, err := r.compile("sotto", "linux", arch)
	if err != nil {
		return t, err
	}
	t.program, t.arch = "sotto", arch
	if t.binary, err = os.ReadFile(path); err != nil {
		return t, err
	}
	dependencies, err := r.listDependencies(t.program, path)
	if err != nil {
		return t, err
	}
	t.licenses = formatNotices(dependencies)
	return t, errors.Join(r.writeSBOM(t, dependencies), r.writeApplianceDeb(t, generated), r.writeTarball(t, generated))
}

func (r *release) readCommit() error {
	head, err := r.run(nil, "git", "log", "-1", "--format=%H %ct")
	if err != nil {
		return err
	}
	changes, err := r.run(nil, "git", "status", "--porcelain")
	if err != nil {
		return err
	}
	hash, seconds, _ := strings.Cut(strings.TrimSpace(head), " ")
	if r.commit = hash[:12]; changes != "" {
		r.commit += "+"
	}
	unix, err := strconv.ParseInt(cmp.Or(os.Getenv("SOURCE_DATE_EPOCH"), seconds), 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	r.time = time.Unix(unix, 0).UTC()
	return nil
}

// readVersionTime finds the commit's time, raised so that every commit is at least a second after its
// parent. A rebase gives several commits the same time, and their versions must still ascend.
func (r *release) readVersionTime() error {
	history, err := r.run(nil, "git", "log", "--first-parent", "--reverse", "--format=%ct")
	var last int64
	for field := range strings.FieldsSeq(history) {
		seconds, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return err
		}
		last = max(seconds, last+1)
	}
	r.versionTime = time.Unix(last, 0).UTC()
	return err
}

// compile returns the path of a command's binary for a platform, and builds it at the first call.
func (r *release) compile(command, system, arch string) (string, error) {
	if r.binary != "" && command == "sotto" {
		return filepath.Abs(r.binary)
	}
	path := filepath.Join(r.work, command+"-"+system+"-"+arch)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	ldflags := fmt.Sprintf("-s -w -X %s.number=%s -X %[1]s.commit=%[3]s -X %[1]s.commitTime=%[4]s",
		"github.com/sotto-edge/sotto/internal/version", r.number, r.commit, r.versionTime.Format("20060102150405"))
	_, err := r.run([]string{"CGO_ENABLED=0", "GOOS=" + system, "GOARCH=" + arch, "GOAMD64=v1", "GOARM64=v8.0"},
		goCommand(), "build", "-trimpath", "-gcflags=all=-dwarf=false", "-buildvcs=false", "-ldflags="+ldflags, "-o", path, "./cmd/"+command)
	return path, err
}

// generateDocuments asks a native binary for the version, the man page, the npm package and the
// completion scripts. The keys are "man", "sdk" and the names of the shells. Only sotto has those.
func (r *release) generateDocuments() (map[string][]byte, error) {
	binary, err := r.compile(r.programs[0], runtime.GOOS, runtime.GOARCH)
	if err != nil {
		return nil, err
	}
	line, err := r.run(nil, binary, "version")
	if err != nil {
		return nil, err
	}
	r.version = strings.Fields(line)[1]
	if r.programs[0] != fullProgram {
		return nil, nil
	}
	generated := map[string][]byte{}
	for _, args := range [][]string{{"man"}, {"completion", "bash"}, {"completion", "zsh"}, {"completion", "fish"}} {
		text, err := r.run(nil, binary, args...)
		if err != nil {
			return nil, err
		}
		generated[args[len(args)-1]] = []byte(text)
	}
	sdk := filepath.Join(r.work, "sdk.tgz")
	if _, err := r.run(nil, binary, "sdk", sdk); err != nil {
		return nil, err
	}
	generated["sdk"], err = os.ReadFile(sdk)
	return generated, err
}

func (r *release) clearOutput() error {
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	names, err := r.listArtifacts()
	for _, name := range append(names, checksumsFile, signersFile, publicKeyFile, feedFile, manifestFile, keyringFile, "InRelease", "Packages") {
		err = errors.Join(err, os.RemoveAll(filepath.Join(r.out, name)), os.RemoveAll(filepath.Join(r.out, name+".sig")))
	}
	return err
}

// listArtifacts returns the sorted names of the files that the checksums cover.
func (r *release) listArtifacts() (names []string, err error) {
	entries, err := os.ReadDir(r.out)
	for _, entry := range entries {
		if program, _, ok := strings.Cut(entry.Name(), "_"); ok && entry.Type().IsRegular() && slices.Contains(allPrograms, program) {
			names = append(names, entry.Name())
		}
	}
	return names, err
}

func (r *release) nameArtifact(suffix string) string { return r.nameProgramArtifact("sotto", suffix) }

// nameProgramArtifact returns PROGRAM_VERSION_suffix. It avoids "+", which some web servers read as a space.
func (r *release) nameProgramArtifact(program, suffix string) string {
	return program + "_" + cmp.Or(r.number, strings.Replace(r.version, "+", "-", 1)) + "_" + suffix
}

func (r *release) writeArtifact(suffix string, content []byte) error {
	return r.writeFile(r.nameArtifact(suffix), content)
}

func (r *release) writeFile(name string, content []byte) error {
	path := filepath.Join(r.out, name)
	fmt.Println(path)
	return os.WriteFile(path, content, 0o644)
}

// run returns the standard output of a command that runs in the checkout.
func (r *release) run(env []string, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env, cmd.Stderr = r.root, append(os.Environ(), env...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", name, args[0], err)
	}
	return string(out), nil
}

func goCommand() string { return cmp.Or(os.Getenv("GO"), "go") }
