// Package editiontest tests the programs sotto-edge and sotto-turn through their binaries. It has no API.
package editiontest
