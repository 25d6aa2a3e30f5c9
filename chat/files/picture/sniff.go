// Package picture finds the type of a file, removes locations from pictures, and makes their previews.
//
// Sniff and Clean run in the node and read only the structure of a file. A Maker decodes pixels in a child process.
package picture

import (
	"bytes"
	"slices"
	"strings"

	"github.com/gabriel-vasile/mimetype"
)

// SniffBytes is the number of bytes that Sniff needs from the start of a file.
const SniffBytes = 4096

const (
	typeJPEG = "image/jpeg"
	typePNG  = "image/png"
	typeGIF  = "image/gif"
	typeWebP = "image/webp"
)

// inlineTypes lists the types that a browser shows or plays without running a script.
var inlineTypes = []string{
	typeJPEG, typePNG, typeGIF, typeWebP, "image/avif",
	"audio/3gpp", "audio/aac", "audio/flac", "audio/mp4", "audio/mpeg", "audio/ogg", "audio/wav", "audio/webm",
	"video/3gpp", "video/mp4", "video/ogg", "video/quicktime", "video/webm",
}

// registeredNames replaces the names of types that not every browser knows.
var registeredNames = map[string]string{"audio/x-m4a": "audio/mp4", "video/x-m4v": "video/mp4"}

// Sniff returns the media type of a file from its first SniffBytes, without parameters, and the result of Inline.
func Sniff(head []byte) (contentType string, inline bool) {
	// These signatures come first, so that no text in the metadata gives a picture a type that Clean only copies.
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xd8\xff")):
		return typeJPEG, true
	case bytes.HasPrefix(head, []byte(pngMagic)):
		return typePNG, true
	case hasWebPSignature(head):
		return typeWebP, true
	}
	contentType, _, _ = strings.Cut(mimetype.Detect(head).String(), ";")
	if name, ok := registeredNames[contentType]; ok {
		contentType = name
	}
	return contentType, Inline(contentType)
}

// Inline reports whether a file may be served with its own type. Other files are attachments of the type
// application/octet-stream.
func Inline(contentType string) bool { return slices.Contains(inlineTypes, contentType) }

// HasPreview reports whether each Maker can decode files of a type, also without libvips.
func HasPreview(contentType string) bool {
	return contentType == typeJPEG || contentType == typePNG || contentType == typeGIF || contentType == typeWebP
}
