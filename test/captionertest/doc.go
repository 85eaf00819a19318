// Package captionertest tests the captions connector through the real binary, with pocketsphinx as
// its recognizer.
package captionertest
