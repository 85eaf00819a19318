package idlememory

import "testing"

const (
	unmodified   = "Anonymous:  0 kB\nSwap:  0 kB\n"
	exampleSmaps = "1000-2000 r-xp 0 fe:00 7  /opt/my sotto (deleted)\n" + unmodified +
		"2000-3000 r--p 0 fe:00 7\n" + unmodified +
		"3000-4000 r--p 0 fe:00 7\nAnonymous:  4 kB\nSwap:  0 kB\n" +
		"4000-5000 r--p 0 00:00 0\n" + unmodified +
		"5000-6000 r--p 0 fe:00 7\nAnonymous:  0 kB\nSwap:  4 kB\n" +
		"6000-7000 rw-p 0 fe:00 7\n" + unmodified +
		"7000-8000 r--p 0 fe:00 8\n" + unmodified +
		"8000-9000 r--p 0 fe:00 7\n"
)

func TestFindsOnlyUnmodifiedMappingsOfTheExecutable(t *testing.T) {
	if got := findCleanMappings(exampleSmaps, 0x1800); len(got) != 2 || got[0].start != 0x1000 || got[1].end != 0x3000 {
		t.Errorf("got %+v, want the first two mappings", got)
	}
	if got := findCleanMappings(exampleSmaps, 0x4800); len(got) != 0 {
		t.Errorf("code in anonymous memory: got %+v", got)
	}
}

func FuzzFindCleanMappings(f *testing.F) {
	f.Add(exampleSmaps, uint64(0x1800))
	f.Fuzz(func(t *testing.T, smaps string, address uint64) {
		for _, m := range findCleanMappings(smaps, address) {
			if m.start >= m.end || m.writable {
				t.Errorf("got %+v", m)
			}
		}
	})
}
