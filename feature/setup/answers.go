package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/term"
)

// Answers are the arguments of `sotto setup`. One that is unset is asked for, or gets its default.
type Answers struct {
	Email string `arg:"" help:"Email address of the administrator."`

	Domain        string `help:"Domain of the organization, which cannot be changed later (default: that of the address)." placeholder:"DOMAIN"`
	Host          string `help:"DNS name of this machine, with the port unless it is 443 (default: meet.DOMAIN)." placeholder:"NAME"`
	BackupTo      string `help:"Directory or https://host/bucket/prefix for backups (default: /var/backups/sotto)." placeholder:"DEST"`
	Search        *bool  `negatable:"" help:"Run message search, whose service can decrypt every message (default: no)."`
	PublicConsole *bool  `negatable:"" help:"Serve the console at the public name to administrators with a second factor (default: no)."`
	PasswordFile  string `type:"existingfile" json:"-" help:"File with the administrator's password (default: ask, or print a link at which to choose it)." placeholder:"FILE"`

	Name              string            `help:"Display name of the administrator (default: the first part of the address)." placeholder:"NAME"`
	BackupCredentials string            `name:"backup-credentials-file" type:"existingfile" help:"File with the ID:SECRET of the bucket in --backup-to." placeholder:"FILE"`
	BehindProxy       bool              `help:"Listen on loopback behind a web server on this machine, and print its configuration (default: ask if the HTTPS port is taken)."`
	KernelForwarding  *bool             `negatable:"" help:"Forward media and TURN with eBPF, which saves CPU time and gives the appliance more privileges (default: no)."`
	Data              string            `type:"path" help:"Data directory, for example on another disk (default: /var/lib/sotto)." placeholder:"DIR"`
	Set               map[string]string `mapsep:"none" json:"-" help:"Key of the configuration file, such as media.public_addresses=203.0.113.10. Repeatable." placeholder:"KEY=VALUE"`
	KitFile           string            `type:"path" json:"-" help:"Write the recovery kit to this new file instead of standard output. Choose one in /run, because a disk keeps deleted files." placeholder:"FILE"`
	NoDNSCheck        bool              `name:"no-dns-check" help:"Continue even if the DNS name does not resolve."`
	Yes               bool              `json:"-" help:"Ask nothing, as without a terminal."`
}

// inherit takes what is unset from the answers of an unfinished run.
func (a *Answers) inherit(earlier Answers) {
	a.BackupTo, a.BackupCredentials = cmp.Or(a.BackupTo, earlier.BackupTo), cmp.Or(a.BackupCredentials, earlier.BackupCredentials)
	a.Search, a.PublicConsole = cmp.Or(a.Search, earlier.Search), cmp.Or(a.PublicConsole, earlier.PublicConsole)
	a.KernelForwarding, a.BehindProxy = cmp.Or(a.KernelForwarding, earlier.KernelForwarding), a.BehindProxy || earlier.BehindProxy
	a.Name, a.NoDNSCheck = cmp.Or(a.Name, earlier.Name), a.NoDNSCheck || earlier.NoDNSCheck
}

func checkDestination(to string) error {
	if !filepath.IsAbs(to) && !strings.Contains(to, "://") {
		return fmt.Errorf("the backup destination %q is neither an absolute path nor https://host/bucket/prefix", to)
	}
	return nil
}

// prompter asks questions at a terminal. Without one, or after an error, it returns the defaults.
type prompter struct {
	fd       int
	terminal *term.Terminal
	err      error
}

func newPrompter(cfg Config) *prompter {
	in, ok := cfg.Stdin.(*os.File)
	if cfg.Yes || !ok || !term.IsTerminal(int(in.Fd())) {
		return &prompter{}
	}
	p := &prompter{fd: int(in.Fd()), terminal: term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, cfg.Stderr}, "")}
	if width, height, err := term.GetSize(p.fd); err == nil && width > 0 {
		p.err = p.terminal.SetSize(width, height)
	}
	return p
}

func (p *prompter) isActive() bool { return p.terminal != nil && p.err == nil }

func (p *prompter) explain(text string) {
	if p.isActive() {
		fmt.Fprintln(p.terminal, text)
	}
}

func (p *prompter) readLine(prompt string, secret bool) (line string) {
	if !p.isActive() {
		return ""
	}
	saved, err := term.MakeRaw(p.fd)
	if p.err = err; err != nil {
		return ""
	}
	if p.terminal.SetPrompt(prompt); secret {
		line, err = p.terminal.ReadPassword(prompt)
	} else {
		line, err = p.terminal.ReadLine()
	}
	if errors.Is(err, io.EOF) { // also Ctrl-C
		err = errors.New("canceled; nothing was changed")
	}
	p.err = errors.Join(err, term.Restore(p.fd, saved))
	return line
}

// askText repeats a question until check accepts the answer.
func (p *prompter) askText(question, fallback string, check func(string) error) string {
	for {
		answer := cmp.Or(strings.TrimSpace(p.readLine(question+" ["+fallback+"]: ", false)), fallback)
		err := check(answer)
		if err == nil || !p.isActive() {
			return answer
		}
		p.explain(err.Error())
	}
}

// askYesNo defaults to no.
func (p *prompter) askYesNo(question string) *bool {
	for {
		switch strings.ToLower(strings.TrimSpace(p.readLine(question+" [y/N]: ", false))) {
		case "y", "yes":
			return new(true)
		case "", "n", "no":
			return new(false)
		}
	}
}

// askPassword returns "" if the administrator will choose it in a browser.
func (p *prompter) askPassword(check func(string) error) string {
	for {
		password := p.readLine("Your password (empty: choose it in the browser): ", true)
		if password == "" {
			return ""
		}
		if err := check(password); err != nil {
			p.explain(err.Error())
		} else if p.readLine("Repeat it: ", true) != password {
			p.explain("The passwords differ.")
		} else {
			return password
		}
	}
}
