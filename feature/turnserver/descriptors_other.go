//go:build !linux

package turnserver

func reserveDescriptors(int) {}
