package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// IsURL reports whether a place for state is in a bucket, and not a path.
func IsURL(place string) bool { return strings.HasPrefix(place, "s3://") }

// partSize is that of uploads whose size is not known. S3 takes 10,000 parts, so such an object has at most 160 GB.
const partSize = 16 << 20

type s3 struct {
	client         minio.Core
	bucket, prefix string
}

// Open returns the objects under s3://BUCKET/PREFIX. The endpoint, the region and the credentials come from AWS's environment variables and files. It
// makes no request.
func Open(place string) (Objects, error) {
	name, prefix, _ := strings.Cut(strings.TrimPrefix(place, "s3://"), "/")
	if name == "" {
		return nil, fmt.Errorf("%s has no bucket: expected s3://BUCKET/PREFIX", place)
	}
	endpoint := cmp.Or(endpointOf("S3"), "https://s3.amazonaws.com")
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return nil, fmt.Errorf("AWS_ENDPOINT_URL is %q: expected https://HOST, without the bucket", endpoint)
	}
	keys, err := credentialsOfEnvironment()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", place, err)
	}
	region := cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	client, err := minio.NewCore(u.Host, &minio.Options{Creds: keys, Secure: u.Scheme == "https", Region: region, MaxRetries: 3})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", place, err)
	}
	return &s3{*client, name, strings.Trim(path.Clean("/"+prefix), "/")}, nil
}

func endpointOf(service string) string {
	return cmp.Or(os.Getenv("AWS_ENDPOINT_URL_"+service), os.Getenv("AWS_ENDPOINT_URL"))
}

// credentialsOfEnvironment chooses one provider, because a chain of them hides the errors of all and continues without credentials.
func credentialsOfEnvironment() (*credentials.Credentials, error) {
	has := func(keys *credentials.Credentials) bool {
		value, err := keys.GetWithContext(nil)
		return err == nil && value.AccessKeyID != ""
	}
	variables, file := credentials.NewEnvAWS(), credentials.NewFileAWSCredentials("", "")
	switch {
	case has(variables):
		return variables, nil
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return credentials.NewIAM(endpointOf("STS")), nil
	case has(file):
		return file, nil
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")+os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "":
		return credentials.NewIAM(""), nil
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, errors.New("there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN")
	}
	return credentials.NewIAM(strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")), nil
}

func (s *s3) name(key string) string { return strings.TrimPrefix(s.prefix+"/"+key, "/") }

// URL implements Objects.
func (s *s3) URL(key string) string { return strings.TrimSuffix("s3://"+s.bucket+"/"+s.name(key), "/") }

// Get implements Objects.
func (s *s3) Get(ctx context.Context, key string) (io.ReadCloser, string, error) {
	content, info, _, err := s.client.GetObject(ctx, s.bucket, s.name(key), minio.GetObjectOptions{})
	return content, info.ETag, s.explain("s3:GetObject", key, err)
}

// Put implements Objects.
func (s *s3) Put(ctx context.Context, key string, content io.Reader, size int64, match string) (string, error) {
	options := minio.PutObjectOptions{PartSize: partSize, DisableMultipart: match != "", SendContentMd5: true}
	switch match {
	case "":
	case Absent:
		options.SetMatchETagExcept(Absent)
	default:
		options.SetMatchETag(match)
	}
	info, err := s.client.Client.PutObject(ctx, s.bucket, s.name(key), content, size, options)
	if err = s.explain("s3:PutObject", key, err); errors.Is(err, ErrMissing) && match != "" { // S3's answer to If-Match for a deleted object
		err = ErrCondition
	}
	return info.ETag, err
}

// Delete implements Objects.
func (s *s3) Delete(ctx context.Context, key string) error {
	return s.explain("s3:DeleteObject", key, s.client.RemoveObject(ctx, s.bucket, s.name(key), minio.RemoveObjectOptions{}))
}

// List implements Objects.
func (s *s3) List(ctx context.Context, prefix string) (keys []string, err error) {
	for info := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.name(prefix), Recursive: true}) {
		if info.Err != nil {
			return nil, s.explain("s3:ListBucket", prefix, info.Err)
		}
		keys = append(keys, strings.TrimPrefix(info.Key, s.name("")))
	}
	return keys, ctx.Err()
}

// explain returns the error of a request that needs a right.
func (s *s3) explain(right, key string, err error) error {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	switch answer.Code {
	case "NoSuchKey":
		return fmt.Errorf("%s: %w", s.URL(key), ErrMissing)
	case "PreconditionFailed", "ConditionalRequestConflict":
		return ErrCondition
	case "NoSuchBucket":
		return fmt.Errorf("there is no bucket %q at %s: create it, or check AWS_ENDPOINT_URL", s.bucket, s.client.EndpointURL())
	case "InvalidAccessKeyId", "SignatureDoesNotMatch":
		return fmt.Errorf("%s refuses the credentials: %w", s.client.EndpointURL(), err)
	case "AccessDenied":
		return fmt.Errorf("the credentials lack the right %s for %s; state needs s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket: %w", right, s.URL(key), err)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.URL(key), err)
	}
	return nil
}
