package servicesettings

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/storetest"
	"github.com/sotto-edge/sotto/kms/keyring"
)

func TestQueries(t *testing.T) { storetest.Check(t, append(keyring.Domains(), Domain)...) }
