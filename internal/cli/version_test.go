package cli

import (
	"runtime/debug"
	"testing"
)

func TestVersionIsMadangs(t *testing.T) {
	const pseudo = "v0.0.0-20261201101500-0123456789ab"
	vcs := []debug.BuildSetting{{Key: "vcs.revision", Value: "fedcba"}, {Key: "vcs.modified", Value: "true"}}
	alone := func(version string, settings []debug.BuildSetting) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Path: module, Version: version}, Settings: settings}
	}
	embedded := func(replace *debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{
			Main: debug.Module{Path: "example.com/app", Version: "v7.0.0"}, Settings: vcs,
			Deps: []*debug.Module{{Path: module, Version: "v1.2.0", Replace: replace}, {Path: "example.com/other", Version: "v3.0.0"}},
		}
	}
	for name, tt := range map[string]struct {
		program Program
		info    *debug.BuildInfo
		want    build
	}{
		"linker":                 {Program{Version: "v9"}, alone("v1.0.0", vcs), build{"v9", "fedcba", true}},
		"go run":                 {Program{}, alone("(devel)", nil), build{"devel", "unknown", false}},
		"go install of a commit": {Program{}, alone(pseudo, nil), build{pseudo, "0123456789ab", false}},
		"embedded":               {Program{}, embedded(nil), build{"v1.2.0", "unknown", false}},
		"embedded directory":     {Program{}, embedded(&debug.Module{Path: "../..", Version: "(devel)"}), build{"devel", "unknown", false}},
	} {
		if got := tt.program.buildOf(tt.info); got != tt.want {
			t.Errorf("%s: %+v, want %+v", name, got, tt.want)
		}
	}
}
