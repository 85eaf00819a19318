package archtest

import (
	"testing"
	"testing/fstest"
)

func TestSkipsOfRepository(t *testing.T) {
	_, files := loadRepository(t)
	report(t, Skips(files))
}

func TestSkips(t *testing.T) {
	for _, c := range []struct {
		path, body string
		findings   int
	}{
		{"sfu/a_test.go", `if err != nil { t.Skip(err) }`, 1},
		{"sfu/a_test.go", `l.t.Skipf("no %s", name)`, 1},
		{"sfu/a_test.go", `if testing.Short() || err != nil { t.Skip(err) }`, 1},
		{"sfu/a_test.go", `if testing.Short() { f() } else { t.SkipNow() }`, 1},
		{"sfu/a_test.go", `if testing.Short() { t.Skip("slow") }`, 0},
		{"sfu/a_test.go", `reader.Skip(4)`, 0},
		{"test/lab/a.go", `t.Skip("no ffmpeg")`, 1},
		{"test/lab/suite/a.go", `t.Skip("no ffmpeg")`, 0},
	} {
		files, err := Load(fstest.MapFS{c.path: {Data: []byte("package a\nimport \"testing\"\nfunc f() {\n" + c.body + "\n}\n")}})
		if err != nil {
			t.Fatal(err)
		}
		if got := Skips(files); len(got) != c.findings {
			t.Errorf("%s, %s: findings %v, want %d", c.path, c.body, got, c.findings)
		}
	}
}
