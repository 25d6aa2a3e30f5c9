package config

import "path/filepath"

// Files configures the files that users upload.
type Files struct {
	Enabled  bool   // accept uploads
	Dir      string // "" = the default; see Config.FilesDir
	DiskFree int64  // below this free space the node stores no more files
	S3       S3
}

// S3 configures the bucket for new files.
type S3 struct {
	URL             string // "" = files stay on the disks
	Region          string
	CredentialsFile string
	CAFile          string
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
		{
			Name: "files.s3.url", field: func(c *Config) any { return &c.Files.S3.URL },
			Doc: "Store new files in S3, at `https://HOST/BUCKET/PREFIX`. All nodes need the same value, and no other cluster may use the prefix.",
		},
		{
			Name: "files.s3.region", field: func(c *Config) any { return &c.Files.S3.Region },
			Doc: "Region of the bucket. Empty = the one in an address of AWS, or the one that the server names.",
		},
		{
			Name: "files.s3.credentials_file", field: func(c *Config) any { return &c.Files.S3.CredentialsFile },
			Doc: "File with the lines `aws_access_key_id=...` and `aws_secret_access_key=...`. Changes apply in 30 s.",
		},
		{
			Name: "files.s3.ca_file", field: func(c *Config) any { return &c.Files.S3.CAFile },
			Doc: "Certificate authorities (PEM) to trust for the S3 server. Empty = those of the system.",
		},
	}
}

// bucket checks that the keys under files.s3 fit together. Package s3 checks their values.
func (v *validator) bucket() {
	switch s := v.c.Files.S3; {
	case s.URL == "" && s != S3{}:
		v.fail("files.s3.url", "is needed for the other keys under files.s3; without it files stay on the disks")
	case s.URL != "" && s.CredentialsFile == "":
		v.fail("files.s3.url", "needs files.s3.credentials_file; the node uses no variables of AWS and no role of the machine")
	}
}
