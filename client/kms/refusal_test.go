package kms

import (
	"errors"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/kms/wire"
)

func TestRefusalOfAnOlderKMSHasARemedy(t *testing.T) {
	for request, hasRemedy := range map[string]bool{
		`{"requestId":"r","method":"update","uri":"/later"}`:          true,
		`{"requestId":"r","method":"update","uri":"/ping","later":1}`: true,
		`{"requestId":"r","method":"retrieve","uri":"/keys/no-uuid"}`: false,
	} {
		_, refusal := wire.ParseRequest([]byte(request), "example.org")
		err := explainRefusal(refusal)
		if !errors.Is(err, wire.Refuse(wire.StatusBadRequest, "")) || strings.Contains(err.Error(), "upgrade it") != hasRemedy {
			t.Errorf("%s: %v", request, err)
		}
	}
}
