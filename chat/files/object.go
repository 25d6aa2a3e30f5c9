package files

import (
	"encoding/hex"
	"path"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// FileObject describes a file as messages do.
type FileObject struct {
	ID       string  `json:"id" doc:"id of the file"`
	Name     string  `json:"name" doc:"name of the file, without a directory"`
	Type     string  `json:"type" doc:"media type, by the content"`
	Size     int64   `json:"size" doc:"bytes, as stored"`
	SHA256   string  `json:"sha256" doc:"hash of the stored bytes, in hex"`
	Width    int     `json:"width,omitempty" doc:"pixels of the upright picture"`
	Height   int     `json:"height,omitempty" doc:"pixels of the upright picture"`
	Duration float64 `json:"duration,omitempty" doc:"seconds of audio or video"`
	Blurhash string  `json:"blurhash,omitempty" doc:"placeholder to show while the picture loads"`
	Thumb    bool    `json:"thumb,omitempty" doc:"the file has a preview"`
}

func objectOf(f *command.FileInfo) FileObject {
	return FileObject{
		ID: f.ID, Name: f.Name, Type: f.Type, Size: f.Size, SHA256: hex.EncodeToString(f.SHA256[:]),
		Width: f.Width, Height: f.Height, Duration: f.Duration, Blurhash: f.Blurhash, Thumb: f.Thumb != nil,
	}
}

// Values of UploadedFile.Warnings.
const (
	metadataKept = "metadata_kept"
	noPreview    = "no_preview"
)

// UploadedFile is the answer to an upload.
type UploadedFile struct {
	FileObject
	Warnings []string `json:"warnings,omitempty" enum:"metadata_kept,no_preview" doc:"metadata_kept: the node cannot remove a location from this format; no_preview: it could not decode the picture or the poster"`
}

// Description is what an uploader says about a file.
type Description struct {
	Name     string  `json:"name,omitempty" doc:"name of the file"`
	Original bool    `json:"original,omitempty" doc:"keep the metadata of a picture, with its location"`
	Width    int     `json:"width,omitempty" doc:"pixels, for a file without a preview"`
	Height   int     `json:"height,omitempty" doc:"pixels, for a file without a preview"`
	Duration float64 `json:"duration,omitempty" doc:"seconds of audio or video"`
	Blurhash string  `json:"blurhash,omitempty" doc:"placeholder, for a file without a preview"`
}

// Limits of a description.
const (
	maxName      = 255 // bytes, as in most file systems
	maxExtension = 16
	maxSide      = 1 << 20
	maxDuration  = 1e7
	minBlurhash  = 6
	maxBlurhash  = 166 // 9 by 9 components

	base83 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz#$%*+,-.:;=?@[]^_{|}~"
)

// Check refuses values that no file has.
func (d *Description) Check() error {
	switch n := len(d.Blurhash); {
	case min(d.Width, d.Height) < 0, max(d.Width, d.Height) > maxSide:
		return problem.New(problem.BadPayload, "width and height must be between 0 and %d.", maxSide)
	case !(d.Duration >= 0 && d.Duration <= maxDuration): // also NaN
		return problem.New(problem.BadPayload, "duration must be between 0 and %d seconds.", int(maxDuration))
	case n > 0 && (n < minBlurhash || n > maxBlurhash || strings.Trim(d.Blurhash, base83) != ""):
		return problem.New(problem.BadPayload, "blurhash must be %d to %d characters of its alphabet; escape it in a query.", minBlurhash, maxBlurhash)
	}
	return nil
}

// directionMarks are invisible, and can move a part of a name.
var directionMarks = strings.NewReplacer("\u200e", "", "\u200f", "", "\u061c", "")

// cleanName returns a name that is safe to show and to save under: one line, without a directory, that reads in the order of its
// bytes. It composes the letters, which Apple's systems send apart. A long name keeps its extension.
func cleanName(name string) string {
	name = name[strings.LastIndexAny(name, `/\`)+1:]
	name = norm.NFC.String(text.CleanName(directionMarks.Replace(strings.ToValidUTF8(name, "")), len(name)))
	if len(name) > maxName {
		extension := path.Ext(name)
		if len(extension) > maxExtension {
			extension = ""
		}
		name = text.FirstBytes(name, maxName-len(extension)) + extension
	}
	if !text.ValidName(strings.Trim(name, "."), maxName) {
		return "file"
	}
	return name
}
