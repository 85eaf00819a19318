package servicesettings

import (
	"testing"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestQueries(t *testing.T) { storetest.Check(t, append(keyring.Domains(), Domain)...) }
