package dtlsmeter_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/dtlsmeter"
	"github.com/sotto-edge/sotto/test/lab/dtlsrecord"
)

var applicationData = []byte{23, 0xfe, 0xfd, 0, 1, 0, 0, 0, 0, 0, 1, 0, 1, 'x'}

func TestOnlyHandshakeRecordsAreLimited(t *testing.T) {
	encrypted := dtlsrecord.BuildEmptyFragments(0)
	encrypted[4], encrypted[22] = 1, 0xff // a first fragment that seems to fill the record
	for name, datagram := range map[string][]byte{
		"plain": dtlsrecord.BuildEmptyFragments(0), "encrypted": encrypted,
		"behind data": slices.Concat(applicationData, dtlsrecord.BuildEmptyFragments(0)),
	} {
		var m dtlsmeter.Meter
		for i := range 6 {
			if overhead, ok := m.Admit(datagram); ok != (i < 4) || ok && overhead != 100*dtlsmeter.FragmentCost {
				t.Errorf("%s: datagram %d: %d, %t", name, i, overhead, ok)
			}
		}
		if overhead, ok := m.Admit(applicationData); overhead != 0 || !ok {
			t.Errorf("%s: application data afterward: %d, %t", name, overhead, ok)
		}
	}
}

func FuzzAdmit(f *testing.F) {
	f.Add(slices.Concat(applicationData, dtlsrecord.BuildWithoutStart()))
	f.Fuzz(func(t *testing.T, datagram []byte) {
		if overhead, _ := new(dtlsmeter.Meter).Admit(datagram); overhead > len(datagram)/12*dtlsmeter.FragmentCost {
			t.Errorf("an overhead of %d for %d bytes", overhead, len(datagram))
		}
	})
}
