package kmsctl

import (
	"bufio"
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/seal"
)

type kmsSeal struct{ Flags }

// Run seals a running KMS.
func (c kmsSeal) Run(env Environment) error { return c.Call(env, "seal", empty{}, &empty{}) }

type kmsUnseal struct{ Flags }

// Run submits shares until the KMS is unsealed or the input ends, so that each holder can submit
// a share separately.
func (c kmsUnseal) Run(env Environment) error {
	if env.Stdin == nil {
		return seal.ErrFewShares
	}
	for lines := bufio.NewScanner(textfile.NewReader(env.Stdin)); lines.Scan(); {
		if strings.TrimSpace(lines.Text()) == "" {
			continue
		}
		var now ops.Unsealing
		if err := c.Call(env, "unseal", ops.Share{Share: lines.Text()}, &now); err != nil {
			return err
		}
		if !now.Sealed {
			fmt.Fprintln(env.Stdout, "the KMS is unsealed")
			return nil
		}
		fmt.Fprintf(env.Stdout, "%d of %d shares\n", now.Have, now.Need)
	}
	return nil
}
