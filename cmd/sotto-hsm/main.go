// Command sotto-hsm wraps the root key of a KMS with a key in a hardware security module, through
// PKCS#11. The KMS starts it and talks to it over standard input and output (seal.StartHelper). It
// is a separate program because PKCS#11 libraries are C: the appliance stays pure Go, and the
// library is not loaded into the process that has keys in memory.
//
// The module's key must be a sensitive, non-extractable AES-256 key. Root keys are wrapped with
// AES-GCM (PKCS#11 v2.40, CKM_AES_GCM), with their storage location as additional data.
package main

import (
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/kms/seal"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "sotto-hsm:", err)
		os.Exit(1)
	}
}

func run() error {
	library := flag.String("module", "", "path of the PKCS#11 library")
	token := flag.String("token", "", "label of the token")
	label := flag.String("key", "sotto-kms", "label of the key")
	pinFile := flag.String("pin-file", "", "file whose first line is the PIN")
	create := flag.Bool("create", false, "create the key, which must not exist yet, and exit")
	flag.Parse()
	if err := seal.Harden(); err != nil { // the root key and the PIN pass through this process
		return err
	}
	text, err := textfile.ReadSecret(*pinFile)
	if err != nil {
		return err
	}
	pin, _, _ := strings.Cut(text, "\n")
	m, err := open(*library, *token, pin, *label, *create)
	if err != nil || *create {
		return err
	}
	defer m.close()
	return seal.ServeModule(os.Stdin, os.Stdout, m)
}
