package setup

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/node/backup"
)

// backupFiles returns a new key for the continuous backup, and a copy of the bucket's credentials.
func (o *Options) backupFiles() ([]file, error) {
	isBucket := strings.Contains(o.BackupURL, "://")
	switch {
	case isBucket && o.BackupCredentials == "":
		return nil, errors.New("--backup names a bucket, so it needs --backup-credentials with the bucket's access key")
	case !isBucket && o.BackupCredentials != "":
		return nil, errors.New("--backup-credentials needs --backup https://HOST/BUCKET/PREFIX")
	case o.BackupURL == "":
		return nil, nil
	case !isBucket && !path.IsAbs(o.BackupURL):
		return nil, errors.New("--backup must be https://HOST/BUCKET/PREFIX, or the absolute path of a directory")
	}
	key, err := backup.NewKey()
	files := []file{{"backup.age", []byte(key), forNode}}
	if err != nil || !isBucket {
		return files, err
	}
	credentials, err := textfile.Read(o.BackupCredentials)
	if err != nil {
		return nil, fmt.Errorf("--backup-credentials: %w", err)
	}
	return append(files, file{"backup.credentials", credentials, forNode}), nil
}
