package uplink

import (
	"os"
	"slices"
	"strconv"
	"strings"
)

// readCounters finds no devices on a system without Linux's proc file system.
func readCounters() counters {
	read := func(name string) string {
		text, _ := os.ReadFile("/proc/thread-self/net/" + name)
		return string(text)
	}
	return parseCounters(read("dev"), read("snmp"), read("snmp6"))
}

func parseCounters(dev, snmp, snmp6 string) counters {
	const sentBytesColumn = 8
	c := counters{sentBytes: map[string]uint64{}}
	for line := range strings.Lines(dev) {
		if device, columns, ok := strings.Cut(line, ":"); ok {
			c.sentBytes[strings.TrimSpace(device)] = parseColumn(columns, sentBytesColumn)
		}
	}
	_, udp, _ := strings.Cut(snmp, "\nUdp:")
	names, values, _ := strings.Cut(udp, "\nUdp:")
	_, udp6, _ := strings.Cut(snmp6, "Udp6SndbufErrors")
	c.udpDropped = parseColumn(values, slices.Index(strings.Fields(names), "SndbufErrors")) + parseColumn(udp6, 0)
	return c
}

// parseColumn returns 0 for a column that is missing or no number.
func parseColumn(text string, index int) uint64 {
	for field := range strings.FieldsSeq(text) {
		if index == 0 {
			n, _ := strconv.ParseUint(field, 10, 64)
			return n
		}
		index--
	}
	return 0
}
