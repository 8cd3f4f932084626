package text

import "fmt"

// This file recognizes the files that users give in place of a .http file or a scenario file. It goes by a few keys, and parses nothing.

var (
	// beginsAsData matches the start of a JSON object, or the first key of YAML. No .http file begins like that.
	beginsAsData = Regexp(`\A\s*(?:#.*\n\s*)*(?:\{\s*"|---\s|["']?[\w-]+["']?:\s)`)

	postmanKey      = Regexp(`"_postman_id"\s*:|"schema"\s*:\s*"https?:\\?/\\?/schema\.(?:get)?postman\.com`)
	openAPIKey      = Regexp(`(?m)(?:^["']?|[{,]\s*")(?:openapi|swagger)["']?\s*:\s*["']?\d`)
	composeServices = Regexp(`(?m)^services:(?s:.*)^[ \t]+(?:image|build|extends):`)
)

// ExplainFormat replaces the error for a file that could not be parsed, if the file has another known format. It returns nil for nil.
// wanted is the kind of file that it should have been, such as "a scenario file".
func ExplainFormat(err error, path string, content []byte, wanted string) error {
	if err == nil {
		return nil
	}
	if other := otherFormat(content, wanted); other != "" {
		return fmt.Errorf("%s: %s", Printable(path), other)
	}
	return err
}

// otherFormat returns a sentence about a Postman collection, an OpenAPI file or a compose file, with what to do instead, or else "".
func otherFormat(content []byte, wanted string) string {
	const requests = " into a .http file, and give that file to --requests; see fencepost docs input#files-of-requests"
	s, err := Normalize(content)
	switch {
	case err != nil || !beginsAsData().MatchString(s):
		return ""
	case postmanKey().MatchString(s):
		return "this is a Postman collection, and not " + wanted + ": write its requests" + requests
	case openAPIKey().MatchString(s):
		return "this is an OpenAPI file, and not " + wanted + ": write two or three requests for each operation that changes data" + requests
	case composeServices().MatchString(s):
		return "this is a compose file, and not " + wanted + ": give the command of each of your services to --process, and each database to --dependency; " +
			"Fencepost takes the place of Kafka; see fencepost docs program"
	}
	return ""
}
