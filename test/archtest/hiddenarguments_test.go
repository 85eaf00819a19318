package archtest

import "testing"

func TestHiddenArgumentsOfRepository(t *testing.T) {
	_, files := loadRepository(t)
	report(t, HiddenArguments(files))
}

func TestHiddenArguments(t *testing.T) {
	const withValue = "var x = std.WithValue(ctx, key{}, true)"
	for _, c := range []struct{ name, file, code, want string }{
		{"field", "kms/a.go", "type T struct{ A, Internal int }", "a.go:3: field named Internal"},
		{"field of a nested struct", "kms/a.go", "var x struct{ A struct{ Internal int } }", "field named Internal"},
		{"constant", "kms/a.go", "const Internal = 1", ""},
		{"context value", "kms/a.go", withValue, "a.go:3: context.WithValue"},
		{"listed file", "internal/storage/store/attempt.go", withValue, ""},
		{"neighbor of a listed file", "internal/storage/store/a.go", withValue, "context.WithValue"},
		{"test", "kms/a_test.go", withValue, ""},
		{"function of another package", "kms/a.go", "var x = other.WithValue(1)", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			expect(t, HiddenArguments(parse(t, map[string]string{c.file: "package p\nimport std \"context\"\n" + c.code})), c.want)
		})
	}
}
