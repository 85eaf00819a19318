package lab

import (
	"fmt"
	"regexp"
)

// maxReportBytes limits the part of a crash report that an error includes.
const maxReportBytes = 8 << 10

// crashPattern matches the first line of a race report, a panic or a fatal error of the runtime. The
// appliance logs the lines of a child service as the attribute "line", and net/http recovers from
// the panic of a handler and logs it.
var crashPattern = regexp.MustCompile(`(?m)WARNING: DATA RACE|http2?: panic serving|(^|\bline"?[=:]")(panic|fatal error): `)

// findCrash returns an error with the first crash report in the output of a process.
func findCrash(name, output string) error {
	match := crashPattern.FindStringIndex(output)
	if match == nil {
		return nil
	}
	report := output[match[0]:]
	return fmt.Errorf("lab: %s reported a crash or a data race:\n%s", name, report[:min(len(report), maxReportBytes)])
}
