//go:build !linux

package uplink

func readRate(string) float64 { return 0 }

func readBacklog(string) uint32 { return 0 }
