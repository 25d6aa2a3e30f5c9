package config

import (
	"strings"
	"time"
)

// Backup configures the continuous backup. Its URL can also be a directory.
type Backup struct {
	S3
	Retention time.Duration
	Interval  time.Duration
	KeyFile   string // see HasKey
}

// noKey is the value of backup.key_file with which an operator chooses an unencrypted continuous backup.
const noKey = "none"

// HasKey reports whether KeyFile names a file.
func (b *Backup) HasKey() bool { return b.KeyFile != "" && b.KeyFile != noKey }

// IsBucket reports whether URL names a server, and not a directory.
func (b *Backup) IsBucket() bool { return strings.Contains(b.URL, "://") }

func backupKeys() []*Key {
	return []*Key{
		{
			Name: "backup.url", field: func(c *Config) any { return &c.Backup.URL },
			Doc: "Keep a continuous backup in this directory, or in S3 at `https://HOST/BUCKET/PREFIX`. All voters must reach the same place.",
		},
		{
			Name: "backup.retention", Default: "7d", field: func(c *Config) any { return &c.Backup.Retention },
			Doc: "How far back `madang restore --at` can go; at least 1h. Erased data stays in the backup for this long too.",

			deletes: true,
		},
		{
			Name: "backup.interval", Default: "1s", field: func(c *Config) any { return &c.Backup.Interval },
			Doc: "How often the leader uploads the log, from 1s to 30s. A longer time needs fewer requests, " +
				"and a lost disk costs that much more.",
		},
		{
			Name: "backup.key_file", field: func(c *Config) any { return &c.Backup.KeyFile },
			Doc: "Encrypt every backup with the age key in this file; `madang backup --new-key FILE` makes one. " +
				"All nodes and each restore need it. backup.url requires a key, or `none` for an unencrypted backup.",
		},
		{
			Name: "backup.region", field: func(c *Config) any { return &c.Backup.Region },
			Doc: "Like files.s3.region, for the bucket of the backup.",
		},
		{
			Name: "backup.credentials_file", field: func(c *Config) any { return &c.Backup.CredentialsFile },
			Doc: "Like files.s3.credentials_file, for the bucket of the backup.",
		},
		{
			Name: "backup.ca_file", field: func(c *Config) any { return &c.Backup.CAFile },
			Doc: "Like files.s3.ca_file, for the bucket of the backup.",
		},
	}
}

func (v *validator) backup() {
	if v.c.Backup.URL != "" && v.c.Backup.KeyFile == "" && !v.c.Dev {
		v.fail("backup.key_file", "is required with backup.url, because a backup contains all messages and the "+
			"cluster's secrets; create a key with `madang backup --new-key FILE`, or set it to none")
	}
	if interval := v.c.Backup.Interval; interval < time.Second || interval > 30*time.Second {
		v.fail("backup.interval", "must be between 1s and 30s")
	}
	if v.c.Backup.Retention < time.Hour {
		v.fail("backup.retention", "must be at least 1h")
	}
}
