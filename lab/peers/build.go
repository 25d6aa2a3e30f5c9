//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// module is the import path of this module.
const module = "github.com/madang-chat/madang"

// build compiles a command of this module into bin and returns its path.
func build(ctx context.Context, bin, pkg, ldflags string) (string, error) {
	program := filepath.Join(bin, filepath.Base(pkg))
	cmd := command(ctx, "go", "build", "-trimpath", "-ldflags", ldflags, "-o", program, module+"/"+pkg)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build: %w\n%s", err, out) // A document shows only the first line.
	}
	return program, nil
}

// lookUp finds an installed program.
func lookUp(program string) (string, error) {
	if path, err := exec.LookPath(program); err == nil {
		return path, nil
	}
	path := filepath.Join("/usr/sbin", program) // directory for servers on Debian, which is not in every PATH
	if _, err := os.Stat(path); err != nil {
		return "", errors.New("not on the PATH")
	}
	return path, nil
}

// versionOf returns the first version number that a program prints. Some exit with an error after it.
func versionOf(ctx context.Context, program, arg string) (string, error) {
	text, err := command(ctx, program, arg).CombinedOutput()
	version := regexp.MustCompile(`\d+\.\d+[-.\w]*`).FindString(string(text))
	if version == "" {
		return "", fmt.Errorf("it prints no version when called with %s: %w", arg, errors.Join(err, errors.New(lastLine(text))))
	}
	return version, nil
}

// describe returns the version of the source from git describe, or "devel" without a git repository.
func describe(ctx context.Context) string {
	out, err := command(ctx, "git", "describe", "--tags", "--always", "--dirty").Output()
	if err != nil {
		return "devel"
	}
	return strings.TrimSpace(string(out))
}
