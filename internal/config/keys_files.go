package config

import "path/filepath"

// Files configures the files that users upload.
type Files struct {
	Enabled  bool   // accept uploads
	Dir      string // "" = the default; see Config.FilesDir
	DiskFree int64  // below this free space the node stores no more files
}

// FilesDir returns the directory in which the node keeps files.
func (c *Config) FilesDir() string {
	if c.Files.Dir != "" {
		return c.Files.Dir
	}
	return filepath.Join(c.Node.DataDir, "files")
}

// fileKeys returns the keys of the section files.
func fileKeys() []*Key {
	return []*Key{
		{
			Name: "files.enabled", Default: "false", Dev: new("true"), field: func(c *Config) any { return &c.Files.Enabled },
			Doc: "Accept uploads. A node without this still serves, copies and deletes the files of its cluster.",
		},
		{
			Name: "files.dir", field: func(c *Config) any { return &c.Files.Dir },
			Doc: "Directory of this node's copies of the files; no other node may use it. Empty = `files` in node.data_dir.",
		},
		{
			Name: "files.disk_free", Default: "2GiB", Dev: new("256MiB"), Reload: true,
			field: func(c *Config) any { return &c.Files.DiskFree },
			Doc:   "Free disk space below which the node stores no more files. Keep it above limits.disk_free, so that files stop before messages.",
		},
	}
}
