package cli

import (
	"runtime/debug"
	"testing"

	"github.com/madang-chat/madang/internal/version"
)

func TestVersionIsMadangs(t *testing.T) {
	const pseudo = "v0.0.0-20261201101500-0123456789ab"
	const (
		tag     = "v" + version.Release
		later   = version.Release + "+20261201101500."
		unknown = version.Release + "+unknown"
	)
	vcs := []debug.BuildSetting{
		{Key: "vcs.revision", Value: "fedcba"},
		{Key: "vcs.time", Value: "2026-12-01T10:15:00Z"},
		{Key: "vcs.modified", Value: "true"},
	}
	clean, directory := vcs[:2], &debug.Module{Path: "../..", Version: "(devel)"}
	alone := func(version string, settings []debug.BuildSetting) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Path: module, Version: version}, Settings: settings}
	}
	embedded := func(replace *debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{
			Main: debug.Module{Path: "example.com/app", Version: "v7.0.0"}, Settings: vcs,
			Deps: []*debug.Module{{Path: module, Version: tag, Replace: replace}, {Path: "example.com/other", Version: "v3"}},
		}
	}
	for name, tt := range map[string]struct {
		program Program
		info    *debug.BuildInfo
		want    build
	}{
		"linker":                 {Program{Version: "v9"}, alone("v1.0.0", vcs), build{"v9", "fedcba", true}},
		"go run":                 {Program{}, alone("(devel)", nil), build{unknown, "unknown", false}},
		"tag":                    {Program{}, alone(tag, clean), build{version.Release, "fedcba", false}},
		"tag with changes":       {Program{}, alone(tag+"+dirty", vcs), build{later + "fedcba.dirty", "fedcba", true}},
		"clone without tags":     {Program{}, alone(pseudo, clean), build{later + "fedcba", "fedcba", false}},
		"go install of a commit": {Program{}, alone(pseudo, nil), build{later + "0123456789ab", "0123456789ab", false}},
		"embedded":               {Program{}, embedded(nil), build{version.Release, "unknown", false}},
		"embedded directory":     {Program{}, embedded(directory), build{unknown, "unknown", false}},
	} {
		if got := tt.program.buildOf(tt.info); got != tt.want {
			t.Errorf("%s: %+v, want %+v", name, got, tt.want)
		}
	}
}
