package datadir

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Kind names the service that a data directory, a database or a backup belongs to.
//
// The services use some of the same file names for different secrets, so restoring one over
// another destroys keys. The Check methods prevent that. They accept what they cannot recognize,
// such as an empty directory.
type Kind string

// The values are those used in backup file names.
const (
	KindUnknown  Kind = ""
	KindCore     Kind = "core"
	KindKMS      Kind = "kms"
	KindIdentity Kind = "identity"
	KindSIP      Kind = "sip"
)

// Title returns the name of the service in messages.
func (k Kind) Title() string {
	titles := map[Kind]string{KindCore: "the appliance", KindKMS: "the KMS", KindIdentity: "the identity service", KindSIP: "the SIP gateway"}
	return cmp.Or(titles[k], "the "+string(k)+" service")
}

// command returns the command line that applies verb to the service.
func (k Kind) command(verb string) string {
	if k == KindCore {
		return "sotto " + verb
	}
	return "sotto " + string(k) + " " + verb
}

// Detect returns the service whose data directory dir is.
func Detect(dir string) Kind {
	if kind := detectByFiles(dir); kind != KindUnknown {
		return kind
	}
	for _, service := range []Kind{KindKMS, KindIdentity, KindSIP} {
		if detectByFiles(filepath.Join(dir, string(service))) == service {
			return KindCore // A service was restored before the appliance.
		}
		abs, err := filepath.Abs(dir)
		if err == nil && filepath.Base(abs) == string(service) && detectByFiles(filepath.Dir(abs)) == KindCore {
			return service // The appliance will run the service here.
		}
	}
	return KindUnknown
}

// IsBuiltIn reports whether dir is where an existing appliance runs the service.
func (k Kind) IsBuiltIn(dir string) bool {
	dir, err := filepath.Abs(dir)
	if err != nil || filepath.Base(dir) != string(k) {
		return false
	}
	root := filepath.Dir(dir)
	data, isServicesRoot := strings.CutSuffix(root, "-services")
	return isServicesRoot && IsSeparated(data) || detectByFiles(root) == KindCore
}

func detectByFiles(dir string) Kind {
	has := func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	}
	// The appliance comes first: its directory may hold stray files of a service.
	switch {
	case has("core.db"), has("owner-token"), has("admin/token"):
		return KindCore
	case has("sip.db"), has(SIPSecretKey):
		return KindSIP
	case has("kms.db"):
		return KindKMS
	case has("identity.db"), has("static-seed") && has("seed"):
		return KindIdentity
	case has("static-seed") && filepath.Base(dir) == string(KindIdentity) && has("../identity-door"): // Its seed is lost.
		return KindIdentity
	case has("static-seed"): // With PostgreSQL there is no database file.
		return KindKMS
	}
	return KindUnknown
}

// CheckDirectory returns an error if dir belongs to another service. verb is "backup" or "restore".
func (k Kind) CheckDirectory(dir, verb string) error {
	found := Detect(dir)
	if found == KindUnknown || found == k {
		return nil
	}
	hint := fmt.Sprintf("pass the data directory of %s with --data", k.Title())
	if found == KindCore {
		hint = fmt.Sprintf("use `%s --data %s`", k.command(verb), filepath.Join(dir, string(k)))
	}
	return fmt.Errorf("%s is the data directory of %s, not of %s: %s", dir, found.Title(), k.Title(), hint)
}

// CheckBackup returns an error if a backup belongs to another service. domains are the store
// domains that its manifest lists.
func (k Kind) CheckBackup(file string, domains []string) error {
	if found := ofDomains(domains); found != KindUnknown && found != k {
		return fmt.Errorf("%s is a backup of %s, not of %s: use `%s`", file, found.Title(), k.Title(), found.command("restore"))
	}
	return nil
}

// CheckDatabase returns an error if a database that has tables of the given store domains holds
// data of another service.
func (k Kind) CheckDatabase(file string, domains []string) error {
	for _, domain := range domains {
		if found := ofDomains([]string{domain}); found != KindUnknown && found != k {
			return fmt.Errorf("%s is a database of %s: restore to another database file", file, found.Title())
		}
	}
	return nil
}

// KindsOf returns the services that the given store domains belong to.
func KindsOf(domains []string) (kinds []Kind) {
	for _, domain := range domains {
		if kind := ofDomains([]string{domain}); kind != KindUnknown && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

func ofDomains(domains []string) Kind {
	for _, domain := range domains {
		switch {
		case domain == "signaling":
			return KindCore
		case domain == "sip":
			return KindSIP
		case domain == "identity":
			return KindIdentity
		case strings.HasPrefix(domain, "kms_"):
			return KindKMS
		}
	}
	return KindUnknown
}
