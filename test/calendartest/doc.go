// Package calendartest tests meetings in spaces, calendar feeds and the calendar connector, through the
// real binary and against Radicale.
package calendartest
