//go:build !unix

package offheap

func obtain(n int) ([]byte, error) { return make([]byte, n), nil }

func release([]byte) {}

func discard([]byte) {}
