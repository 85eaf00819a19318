package main

import (
	"fmt"
	"path/filepath"
	"strings"
)

// webAssemblyLibraries has, by the start of its file's name, the library in each WebAssembly module of the
// web client. Their npm packages have the notices, and state no versions.
var webAssemblyLibraries = map[string]dependency{
	"jbig2":        {ecosystem: generic, name: "pdfium", license: "BSD-3-Clause"},
	"openjpeg":     {ecosystem: generic, name: "openjpeg", license: "BSD-2-Clause"},
	"rnnoise_simd": {ecosystem: generic, name: "rnnoise", license: "BSD-3-Clause"},
	"tflite":       {ecosystem: generic, name: "tensorflow-lite", license: "Apache-2.0"},
}

// serviceData is the third-party data that the services embed.
var serviceData = []dependency{
	{ecosystem: generic, name: "password-word-list", license: "MIT", credits: "feature/identity/strength/CREDITS"},
	{ecosystem: generic, name: "telephone-prompts", license: "CC-BY-SA-3.0 AND CC-BY-3.0", credits: "feature/sip/prompt/audio/CREDITS"},
}

// listWebAssemblyLibraries fails if the web client has an unknown module.
func (r *release) listWebAssemblyLibraries() (libraries []dependency, err error) {
	files, err := filepath.Glob(filepath.Join(r.root, "web/dist/assets/*.wasm*"))
	for _, file := range files {
		prefix, _, _ := strings.Cut(filepath.Base(file), "-")
		library, known := webAssemblyLibraries[prefix]
		if !known {
			return nil, fmt.Errorf("%s: add its library to webAssemblyLibraries", file)
		}
		libraries = append(libraries, library)
	}
	return libraries, err
}
