package api

import (
	"errors"
	"io"
	"math"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	multipartType = "multipart/form-data"
	filePart      = "file"
	posterPart    = "thumb"

	maxFormParts = 32
	maxFormField = 16 << 10 // bytes of the headers of a part, and of a field that is not a file
	formSlack    = files.MaxPoster + 2*maxFormParts*maxFormField
)

// boundaryOf reports whether the body of a request is a form with parts, and returns their boundary. Every other body is the
// file itself, also with the type of a URL-encoded form, which curl sends by default.
func boundaryOf(r *http.Request) (boundary string, isForm bool) {
	media, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return params["boundary"], media == multipartType
}

// lengthOf returns what the headers of a request say about the size of its file.
func lengthOf(r *http.Request) files.Length {
	if r.ContentLength < 0 || encodingOf(r.Header) != "" {
		return files.Length{Most: -1}
	}
	if _, isForm := boundaryOf(r); isForm {
		return files.Length{Least: max(r.ContentLength-formSlack, 0), Most: r.ContentLength}
	}
	return files.Length{Least: r.ContentLength, Most: r.ContentLength}
}

// receive writes the body of a request to an upload. The fields of a form replace those of d.
func receive(r *http.Request, u *files.Upload, d *files.Description) (err error) {
	if boundary, isForm := boundaryOf(r); isForm {
		err = receiveForm(r.Body, boundary, u, d)
	} else {
		_, err = io.Copy(u, r.Body)
	}
	return uploadProblem(err)
}

// uploadProblem returns the refusal for a body that cannot be read. It leaves nil and a refusal unchanged.
func uploadProblem(err error) error {
	_, isRefusal := errors.AsType[*problem.Problem](err)
	switch {
	case err == nil, isRefusal:
		return err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return withStatus(problem.New(problem.BadPayload, "The body has stalled for a minute; send the file again."), http.StatusRequestTimeout)
	}
	return problem.New(problem.BadPayload, "The body is incomplete, or its form is not well formed; send the file again.")
}

// receiveForm reads the parts of a form, in any order. It ignores unknown fields, which libraries for uploads add.
func receiveForm(body io.Reader, boundary string, u *files.Upload, d *files.Description) error {
	if boundary == "" {
		return problem.New(problem.BadPayload, "The Content-Type of a form must have its boundary; let your HTTP client set that header.")
	}
	limited := &io.LimitedReader{R: body} // package multipart would hold 10 MB of headers
	form, seen := multipart.NewReader(limited, boundary), map[string]bool{}
	for range maxFormParts + 1 {
		limited.N = maxFormField
		part, err := form.NextPart()
		if limited.N <= 0 {
			return problem.New(problem.BadPayload, "The headers of a part have at most %d bytes.", maxFormField)
		}
		if err == io.EOF { //nolint:errorlint // a form that is cut off wraps it
			if !seen[filePart] {
				return problem.New(problem.BadPayload, "The form must have a part named %s.", filePart)
			}
			_, err = io.CopyN(io.Discard, body, maxFormField) // the connection can be used again after the end of the body
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		if err != nil {
			return err
		}
		dropBrokenEncodedName(part)
		name := part.FormName()
		if seen[name] && (name == filePart || name == posterPart) {
			return problem.New(problem.BadPayload, "The form has two parts named %s; upload each file by itself.", name)
		}
		seen[name], limited.N = true, math.MaxInt64
		if err := receivePart(part, u, d); err != nil {
			return err
		}
	}
	return problem.New(problem.BadPayload, "A form has at most %d parts.", maxFormParts)
}

func receivePart(part *multipart.Part, u *files.Upload, d *files.Description) (err error) {
	switch name := part.FormName(); {
	case name == filePart:
		if d.Name == "" {
			d.Name = decodeFileName(part.FileName())
		}
		_, err = io.Copy(u, part)
	case name == posterPart:
		_, err = io.Copy(u.Poster(), part)
	case part.FileName() != "":
		err = problem.New(problem.BadPayload, "The part with the file must be named %s, not %.40q.", filePart, name)
	default:
		err = receiveField(part, d)
	}
	return err
}

// receiveField sets the field of d that a part names.
func receiveField(part *multipart.Part, d *files.Description) error {
	name := part.FormName()
	text, err := io.ReadAll(io.LimitReader(part, maxFormField+1))
	if err != nil {
		return err
	}
	if len(text) > maxFormField {
		return problem.New(problem.BadPayload, "The field %.40q has more than %d bytes; the part with the file must be named %s.", name, maxFormField, filePart)
	}
	for field, value := range reflect.ValueOf(d).Elem().Fields() {
		if field.Tag.Get("json") != name+",omitempty" || len(text) == 0 {
			continue
		}
		if _, err := parse(value, string(text)); err != nil {
			return problem.New(problem.BadPayload, "%s: %s.", name, err)
		}
	}
	return nil
}

var encodedNameParam = regexp.MustCompile(`(?i);\s*filename\*=[^;]*`)

// dropBrokenEncodedName removes filename* from a part whose Content-Disposition is not valid. React Native leaves
// brackets unencoded there, and sends the plain filename too.
func dropBrokenEncodedName(part *multipart.Part) {
	disposition := part.Header.Get("Content-Disposition")
	if _, _, err := mime.ParseMediaType(disposition); err != nil {
		part.Header.Set("Content-Disposition", encodedNameParam.ReplaceAllString(disposition, ""))
	}
}

// encodedName matches a name in which all but the unreserved characters of a URL are percent-encoded.
var encodedName = regexp.MustCompile(`^(?:[\w.~!*'()-]|%[0-9A-Fa-f]{2})+$`)

// decodeFileName returns the name of a file in a form. React Native and aiohttp percent-encode all of it, browsers only its quotes.
func decodeFileName(name string) string {
	if decoded, err := url.PathUnescape(name); err == nil && encodedName.MatchString(name) && utf8.ValidString(decoded) {
		return decoded
	}
	return strings.ReplaceAll(name, "%22", `"`)
}
