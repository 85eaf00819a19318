package calls

import (
	"fmt"
	"strings"
	"testing"
)

func TestEconomyModeIsReported(t *testing.T) {
	for _, economy := range []bool{false, true} {
		r := result{Economy: economy}
		if text := fmt.Sprint(r.listMeasurements()); strings.Contains(text, "economy mode") != economy {
			t.Errorf("economy %v: %s", economy, text)
		}
	}
}
