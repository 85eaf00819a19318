//go:build !linux

package uplink

func readRate(string) float64 { return 0 }
