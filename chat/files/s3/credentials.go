package s3

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/textfile"
)

// accessKey has the values of a credentials file. No error of this file includes a part of its text.
type accessKey [3]string

const (
	fieldID = iota
	fieldSecret
	fieldToken
)

// fields has the names that AWS, MinIO, rclone and s3cmd give the values: only their letters, in lower case, without "aws".
var fields = map[string]int{
	"accesskeyid": fieldID, "accesskey": fieldID,
	"secretaccesskey": fieldSecret, "secretkey": fieldSecret,
	"sessiontoken": fieldToken,
}

var (
	noLetters = regexp.MustCompile(`[^a-z]+`)
	// assignment matches a line of an INI file, a YAML file or a script.
	assignment = regexp.MustCompile(`^(?i:export\s+|set\s+|\$env:)?([\w -]+?)\s*[=:]\s*(.*?)(?:\s+[#;].*)?$`)
	profile    = regexp.MustCompile(`^\[\s*(?:profile\s+)?(.*?)\s*\]`)
	// A value that is not like this has a typographic quote, a variable or a part of another line.
	plainValue = regexp.MustCompile(`^[!-~]+$`)

	errNoKey       = errors.New("it must have the lines aws_access_key_id=... and aws_secret_access_key=..., or be the unchanged CSV or JSON file of a console")
	errSeveralKeys = errors.New("it has several keys; keep only one, or put it in the profile [default]")
)

func readCredentials(file string) (accessKey, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return accessKey{}, err
	}
	key, err := parseCredentials(string(text))
	if err != nil {
		return accessKey{}, fmt.Errorf("%s cannot be used: %w", file, err)
	}
	return key, nil
}

// parseCredentials reads a profile of AWS, a file of variables, or the CSV or JSON file that a console offers for a new key.
func parseCredentials(text string) (accessKey, error) {
	text = strings.TrimSpace(strings.ReplaceAll(text, "\r", "\n"))
	var (
		key    accessKey
		object map[string]any
		err    error
	)
	if strings.HasPrefix(text, "{") {
		if json.Unmarshal([]byte(text), &object) != nil {
			return accessKey{}, errors.New("it begins like JSON, but is not valid JSON")
		}
		err = key.setFromJSON(object)
	} else if key, err = keyOfLines(text); err == nil && key == (accessKey{}) {
		err = key.setFromCSV(text)
	}
	if err != nil {
		return accessKey{}, err
	}
	if key[fieldID] == "" || key[fieldSecret] == "" {
		return accessKey{}, errNoKey
	}
	for _, value := range key {
		if value != "" && (!plainValue.MatchString(value) || strings.HasPrefix(value, "${")) {
			return accessKey{}, errors.New("a value has a space, a variable or a character outside ASCII; write the key itself")
		}
	}
	return key, nil
}

// set stores a value if its name is one of fields.
func (k *accessKey) set(name, value string) error {
	i, ok := fields[strings.TrimPrefix(noLetters.ReplaceAllString(strings.ToLower(name), ""), "aws")]
	if !ok || value == "" {
		return nil
	}
	if k[i] != "" && k[i] != value {
		return errSeveralKeys
	}
	k[i] = value
	return nil
}

func (k *accessKey) setFromJSON(object map[string]any) (err error) {
	for name, value := range object {
		switch value := value.(type) {
		case string:
			err = k.set(name, value)
		case map[string]any:
			err = k.setFromJSON(value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (k *accessKey) setFromCSV(text string) error {
	r := csv.NewReader(strings.NewReader(text))
	header, _, _ := strings.Cut(text, "\n")
	if i := strings.IndexAny(header, ",;\t"); i >= 0 {
		r.Comma = rune(header[i]) // a spreadsheet may have changed it
	}
	rows, err := r.ReadAll()
	if err != nil || len(rows) == 0 {
		return errNoKey
	}
	for _, row := range rows[1:] {
		for i, value := range row {
			if err := k.set(rows[0][i], strings.TrimSpace(value)); err != nil {
				return err
			}
		}
	}
	return nil
}

// keyOfLines returns the key of the profile default, or of the only profile that has one.
func keyOfLines(text string) (accessKey, error) {
	keys, current := map[string]accessKey{}, "default"
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if m := profile.FindStringSubmatch(line); m != nil {
			current = m[1]
		} else if m := assignment.FindStringSubmatch(line); m != nil {
			key := keys[current]
			if err := key.set(m[1], unquote(m[2])); err != nil {
				return accessKey{}, err
			}
			if key != (accessKey{}) {
				keys[current] = key
			}
		}
	}
	if key, ok := keys["default"]; ok || len(keys) == 0 {
		return key, nil
	}
	if len(keys) > 1 {
		return accessKey{}, errSeveralKeys
	}
	return slices.Collect(maps.Values(keys))[0], nil
}

func unquote(s string) string {
	if len(s) >= 2 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0] {
		return s[1 : len(s)-1]
	}
	return s
}
