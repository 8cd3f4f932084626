package text

// This file recognizes the files that users give in place of a .http file or a scenario file. It goes by a few keys, and parses nothing.

var (
	// beginsAsData matches the start of a JSON object, or the first key of YAML. No .http file begins like that.
	beginsAsData = Regexp(`\A\s*(?:#.*\n\s*)*(?:\{\s*"|---\s|["']?[\w-]+["']?:\s)`)

	postmanKey      = Regexp(`"_postman_id"\s*:|"schema"\s*:\s*"https?:\\?/\\?/schema\.(?:get)?postman\.com`)
	openAPIKey      = Regexp(`(?m)(?:^["']?|[{,]\s*")(?:openapi|swagger)["']?\s*:\s*["']?\d`)
	composeServices = Regexp(`(?m)^services:(?s:.*)^[ \t]+(?:image|build|extends):`)
)

// OtherFormat returns a sentence about a Postman collection, an OpenAPI file or a compose file, with what to do instead, or else "".
// wanted is the kind of file that it should have been, such as "a scenario file". Call it only for a file that could not be read.
func OtherFormat(content []byte, wanted string) string {
	const requests = " into a .http file, and give that file to --requests; see fencepost docs http-files"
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
