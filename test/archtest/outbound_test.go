package archtest

import "testing"

func TestOutboundOfRepository(t *testing.T) {
	_, files := loadRepository(t)
	report(t, Outbound(files))
}

func TestOutbound(t *testing.T) {
	for _, c := range []struct{ name, file, code, want string }{
		{"literal", "kms/a.go", "var x = &web.Transport{}", "a.go:3: new http.Transport"},
		{"new", "kms/a.go", "var x = new(web.Transport)", "new http.Transport"},
		{"variable", "kms/a.go", "var x web.Transport", "new http.Transport"},
		{"default client", "cmd/sotto/a.go", "var x = web.DefaultClient", "http.DefaultClient"},
		{"function of the default client", "kms/a.go", `var x, _ = web.Get("")`, "http.Get"},
		{"client without a transport", "kms/a.go", "var x = web.Client{Timeout: 1}", "without a Transport"},
		{"client with a transport", "kms/a.go", "var x = web.Client{Transport: t}", ""},
		{"pointer", "kms/a.go", "var x *web.Transport", ""},
		{"allowed directory", "internal/net/egress/a.go", "var x = &web.Transport{}", ""},
		{"directory with a similar name", "internal/egressx/a.go", "var x = &web.Transport{}", "new http.Transport"},
		{"test", "kms/a_test.go", "var x = web.DefaultClient", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			expect(t, Outbound(parse(t, map[string]string{c.file: "package p\nimport web \"net/http\"\n" + c.code})), c.want)
		})
	}
}
