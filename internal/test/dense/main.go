// Command dense reports dense forms in the Go lines that are new or changed since a commit. make lint runs it in the
// root of the repository.
//
//	dense COMMIT
//
// A line is old if the commit has the same dense line in any file, apart from spacing. So a line may move, but a copy
// of it is new.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: dense COMMIT")
		os.Exit(2)
	}
	if err := run(os.Stdout, os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "dense:", err)
		os.Exit(1)
	}
}

// run prints the dense lines of the working tree that the commit does not have. It returns an error if there are any.
func run(out io.Writer, commit string) error {
	old, err := findInCommit(commit)
	if err != nil {
		return fmt.Errorf("cannot read the commit %s, which has the old lines; "+
			"use a git clone with the whole history, or run git fetch --unshallow: %w", commit, err)
	}
	found, err := findInWorkingTree()
	if err != nil {
		return err
	}
	// Lines that stayed in their file go first, so that the report names a copy and not its original.
	found, old = dropPairs(found, old, func(f finding) string { return f.file + f.advice + f.text })
	found, _ = dropPairs(found, old, func(f finding) string { return f.advice + f.text })
	for _, f := range found {
		fmt.Fprintf(out, "%s:%d: %s\n", f.file, f.line, f.advice)
	}
	if len(found) > 0 {
		return fmt.Errorf("dense forms in new or changed lines: %d", len(found))
	}
	return nil
}

// dropPairs pairs findings of both lists that have the same key. It returns the findings without a partner.
func dropPairs(found, old []finding, key func(finding) string) (restFound, restOld []finding) {
	unpaired := map[string][]finding{}
	for _, f := range old {
		unpaired[key(f)] = append(unpaired[key(f)], f)
	}
	for _, f := range found {
		if partners := unpaired[key(f)]; len(partners) > 0 {
			unpaired[key(f)] = partners[1:]
		} else {
			restFound = append(restFound, f)
		}
	}
	for _, rest := range unpaired {
		restOld = append(restOld, rest...)
	}
	return restFound, restOld
}

func findInCommit(commit string) ([]finding, error) {
	archive, err := git("archive", "--format=zip", "-0", commit, "*.go")
	if err != nil {
		return nil, err
	}
	tree, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	var files []string
	for _, f := range tree.File {
		files = append(files, f.Name)
	}
	return findInFiles(tree, files)
}

// findInWorkingTree reads the tracked files, and the untracked files that git does not ignore.
func findInWorkingTree() ([]finding, error) {
	list, err := git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.go")
	if err != nil {
		return nil, err
	}
	files := strings.Split(string(list), "\x00")
	slices.Sort(files)
	return findInFiles(os.DirFS("."), slices.Compact(files)) // git lists a file with a conflict several times
}

func findInFiles(tree fs.FS, files []string) ([]finding, error) {
	var all []finding
	for _, file := range files {
		if !strings.HasSuffix(file, ".go") {
			continue
		}
		source, err := fs.ReadFile(tree, file)
		if errors.Is(err, fs.ErrNotExist) { // git lists a deleted file until the deletion is staged
			continue
		}
		if err != nil {
			return nil, err
		}
		found, err := find(file, string(source))
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func git(args ...string) ([]byte, error) {
	cmd := exec.Command("git", args...)
	cmd.Stderr = os.Stderr
	return cmd.Output()
}
