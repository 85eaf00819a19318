package dialplan

import (
	_ "embed"
	"regexp"
	"strings"
	"sync"
)

//go:generate go test -run TestTableIsCurrent -update

// table has one plan per line, with the main country of a calling code before the others. Its
// tab-separated columns are the col constants, followed by one pattern for each of typeOrder.
//
//go:embed plans.tsv
var table string

const (
	colRegion = iota
	colCallingCode
	colExitCode
	colExitPattern
	colNationalPrefix
	colNationalPrefixPattern
	colTransform
	colLeadingDigits
	colEmergency
	colGeneral
	colFirstType
)

var typeOrder = [...]Type{PremiumRate, TollFree, SharedCost, VoIP, Personal, Pager, Universal, Voicemail, Ordinary}

// plan is the numbering plan of one region.
type plan struct {
	region, callingCode string
	exitCode            string // the international prefix, or "" if it depends on the carrier
	nationalPrefix      string
	transform           string // replaces a match of the national prefix pattern
	patterns            func() *planPatterns
}

type planPatterns struct {
	exitCode, nationalPrefix *regexp.Regexp // match a prefix
	leadingDigits            *regexp.Regexp // nil unless a prefix identifies the region
	emergency, general       *regexp.Regexp
	types                    [len(typeOrder)]*regexp.Regexp
}

type planIndex struct {
	byRegion      map[string]*plan
	byCallingCode map[string][]*plan
}

var loadPlans = sync.OnceValue(func() planIndex {
	index := planIndex{byRegion: map[string]*plan{}, byCallingCode: map[string][]*plan{}}
	for line := range strings.Lines(table) {
		if line[0] == '#' {
			continue
		}
		columns := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		p := &plan{
			region: columns[colRegion], callingCode: columns[colCallingCode], exitCode: columns[colExitCode],
			nationalPrefix: columns[colNationalPrefix], transform: columns[colTransform],
			patterns: sync.OnceValue(func() *planPatterns { return compilePatterns(columns) }),
		}
		if p.region != NonGeographic {
			index.byRegion[p.region] = p
		}
		index.byCallingCode[p.callingCode] = append(index.byCallingCode[p.callingCode], p)
	}
	return index
})

func findPlan(region string) *plan { return loadPlans().byRegion[region] }

func compilePatterns(columns []string) *planPatterns {
	compile := func(column int, end string) *regexp.Regexp {
		return regexp.MustCompile("^(?:" + columns[column] + ")" + end)
	}
	p := &planPatterns{
		exitCode: compile(colExitPattern, ""), nationalPrefix: compile(colNationalPrefixPattern, ""),
		emergency: compile(colEmergency, "$"), general: compile(colGeneral, "$"),
	}
	if columns[colLeadingDigits] != "" {
		p.leadingDigits = compile(colLeadingDigits, "")
	}
	for i := range p.types {
		p.types[i] = compile(colFirstType+i, "$")
	}
	return p
}

func (p *plan) stripNationalPrefix(digits string) string {
	pattern := p.patterns().nationalPrefix
	match := pattern.FindStringSubmatchIndex(digits)
	if match == nil {
		return digits
	}
	var replacement []byte
	if p.transform != "" && match[len(match)-1] >= 0 {
		replacement = pattern.ExpandString(nil, p.transform, digits, match)
	}
	return string(replacement) + digits[match[1]:]
}

// classify returns the type of a national significant number, or "" if the plan does not have it.
// claimed reports that its leading digits rule out the other regions of the calling code.
func (p *plan) classify(national string) (kind Type, claimed bool) {
	patterns := p.patterns()
	if patterns.leadingDigits != nil {
		if claimed = patterns.leadingDigits.MatchString(national); !claimed {
			return "", false
		}
	}
	if national == "" || !patterns.general.MatchString(national) {
		return "", claimed
	}
	for i, pattern := range patterns.types {
		if pattern.MatchString(national) {
			return typeOrder[i], claimed
		}
	}
	return "", claimed
}
