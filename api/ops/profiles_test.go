package ops

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/google/pprof/profile"
)

func getProfile(path string) *httptest.ResponseRecorder {
	mux, w := http.NewServeMux(), httptest.NewRecorder()
	addProfiles(mux)
	mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/debug/pprof/"+path, nil))
	return w
}

func parseProfile(t *testing.T, path string) *profile.Profile {
	t.Helper()
	p, err := profile.Parse(getProfile(path).Body)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return p
}

func TestProfileRoutes(t *testing.T) {
	for _, tt := range []struct {
		path   string
		status int
		text   string
	}{
		{"", 200, `href="heap?debug=1"`},
		{"heap?gc=1&debug=1", 200, "# HeapAlloc = "},
		{"trace?seconds=0.01", 200, " trace\x00"},
		{fmt.Sprintf("symbol?x+%#x", reflect.ValueOf(addProfiles).Pointer()), 200, "ops.addProfiles\n"},
		{"nothing", 404, "Unknown profile"},
		{"heap?seconds=-1", 400, "above 0"},
		{"heap?seconds=1&debug=1", 400, "with debug"},
	} {
		w := getProfile(tt.path)
		if w.Code != tt.status {
			t.Errorf("%s: status %d, want %d", tt.path, w.Code, tt.status)
		}
		if !strings.Contains(w.Body.String(), tt.text) {
			t.Errorf("%s: %.100q lacks %q", tt.path, w.Body, tt.text)
		}
	}
	if got := parseProfile(t, "profile?seconds=0.01").PeriodType.Type; got != "cpu" {
		t.Errorf("the CPU profile has the type %q", got)
	}
}

var steadyProfile = pprof.NewProfile("steady")

func TestDeltaProfileOmitsOldSamples(t *testing.T) {
	steadyProfile.Add(t, 0)
	defer steadyProfile.Remove(t)
	for path, want := range map[string]int{"steady": 1, "steady?seconds=0.01": 0} {
		if got := len(parseProfile(t, path).Sample); got != want {
			t.Errorf("%s has %d samples, want %d", path, got, want)
		}
	}
}

func FuzzParseSeconds(f *testing.F) {
	for _, text := range []string{"", "30", "0.5", "-1", "NaN", "99999999999999999999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := parseSeconds(text); got < 0 {
			t.Errorf("%q gives the negative time %s", text, got)
		}
	})
}
