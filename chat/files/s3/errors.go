package s3

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"regexp"

	"github.com/minio/minio-go/v7"
)

// ErrFailed matches every error of a request, except that for a missing object.
var ErrFailed = errors.New("the S3 server cannot be used")

// requestError says which request failed, why, and what the operator can do.
type requestError struct {
	text        string
	cause       error // nil if the server has refused
	isTransient bool
}

func (e *requestError) Error() string        { return e.text }
func (e *requestError) Unwrap() error        { return e.cause }
func (e *requestError) Is(target error) bool { return target == ErrFailed }

// IsTransient reports whether the same request can succeed later, without a change of the configuration.
func (e *requestError) IsTransient() bool { return e.isTransient }

const (
	checkRegion  = "the region is wrong; check {section}.region and {section}.url"
	renewSession = "the session token is not valid; renew {section}.credentials_file"
)

// remedies explains the error codes of S3.
var remedies = map[string]string{
	"InvalidAccessKeyId":           "the server does not know the access key; check {section}.credentials_file",
	"SignatureDoesNotMatch":        "the secret does not belong to the access key; check {section}.credentials_file",
	"AccessDenied":                 "the key must be valid and allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket",
	"NoSuchBucket":                 "the bucket does not exist; create it, or check {section}.url",
	"RequestTimeTooSkewed":         "the clocks of this node and the server differ; synchronise them",
	"EntityTooLarge":               "the file is too large for one request; lower limits.file",
	"ExpiredToken":                 renewSession,
	"InvalidToken":                 renewSession,
	"AuthorizationHeaderMalformed": checkRegion,
	"InvalidRegion":                checkRegion,
	"PermanentRedirect":            checkRegion,
}

var errorCode = regexp.MustCompile(`^[A-Za-z.]{1,64}$`)

// explain turns an error of minio-go into one for operators. It leaves out the text of an answer, in which a server may
// repeat the headers of the request.
func (b *Bucket) explain(action string, err error) error {
	if err == nil {
		return nil
	}
	failed := fmt.Sprintf("cannot %s the bucket %s at %s", action, b.bucket, b.host)
	answer, hasAnswered := errors.AsType[minio.ErrorResponse](err)
	if !hasAnswered {
		if u, ok := errors.AsType[*url.Error](err); ok {
			err = u.Err
		}
		remedy := "; check {section}.url, and that the server runs"
		if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
			remedy = "; check {section}.url and {section}.ca_file"
		} else if errors.Is(err, context.Canceled) {
			remedy = ""
		}
		text := fmt.Sprintf("%s: %v%s", failed, err, b.config.withKeys(remedy))
		return &requestError{text: text, cause: err, isTransient: true}
	}
	if answer.StatusCode == http.StatusNotFound && answer.XMLName.Local == "" {
		answer.Code = "" // minio-go has made it up; a proxy answers like this while the server restarts
	}
	switch remedy := remedies[answer.Code]; {
	case answer.Code == minio.NoSuchKey:
		return fmt.Errorf("%s: %w", failed, fs.ErrNotExist)
	case remedy != "":
		return &requestError{text: fmt.Sprintf("%s (%s): %s", failed, answer.Code, b.config.withKeys(remedy))}
	case errorCode.MatchString(answer.Code):
		failed += " (" + answer.Code + ")"
	}
	text := fmt.Sprintf("%s: the server answered %d %s; check %s.url and the server's log",
		failed, answer.StatusCode, http.StatusText(answer.StatusCode), b.config.Section)
	return &requestError{text: text, isTransient: !isFinal(err)}
}
