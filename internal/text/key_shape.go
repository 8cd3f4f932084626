package text

import (
	"net/url"
	"os"
	"slices"
	"strings"
	"unicode"
)

// This file recognizes a key by its shape: it is long, and its characters follow each other as they do in no name.
// It knows no vendor's prefix, so a new kind of key needs no change.

// A keyLimit says from which size a text is a key.
type keyLimit struct {
	length    int // of random letters and digits
	hexLength int
}

var (
	// inValue leaves a short commit, the id of a container and the name of a pod alone.
	inValue = keyLimit{length: 16, hexLength: 32}
	// inWebURL is lower, because the URL of a webhook is often the only credential, and its key may be short.
	inWebURL = keyLimit{length: 10, hexLength: 16}
)

var (
	// urlOrField matches a URL with its scheme, its host and the rest, or else characters that keys have.
	urlOrField = Regexp(`([A-Za-z][\w+]*)://(?:[^\s/@'"]*@)?([^\s/?#;'",]*)([^\s'",]*)|[\w+/.~%-]+=*`)
	// withSymbols matches a variable whose value may come from a generator of passwords. Its symbols would cut it into short fields.
	withSymbols = Regexp(`^\w+=([^\s/:]*[!#$^&*()@][^\s/:]*)$`)
	// partOfURL matches a segment of a path, or the value of a parameter.
	partOfURL = Regexp(`[\w+~%-]+=*`)
	// endsAsName matches the end of a host or of a file, as in .com or .tar.gz.
	endsAsName = Regexp(`\.[a-z][a-z\d]{0,9}$`)

	webScheme = Regexp(`^(?i:http|ws)s?$`)
	letterRun = Regexp(`[A-Za-z\d]+`)
	hexRun    = Regexp(`^(?:0x)?(?:[\da-f]+|[\dA-F]+)$`)
	uuid      = Regexp(`^` + uuidPattern + `$`)
	ulid      = Regexp(`^0[\dA-HJKMNP-TV-Z]{25}$`)

	// hashLabel matches the end of a text after which hex digits are no key, as in GIT_COMMIT=, --rev, sha256: or /commit/.
	hashLabel = Regexp(`(?:^|[^A-Za-z])(?i:sha\d*|md5|hash|digest|checksum|commit|git|head|ref|rev|revision|version|release|build|tag|image|id)\W+$` +
		`|[a-z](?:Sha|Hash|Commit|Revision|Version|Id)\W+$`)
	// label matches the end of a text after which a named value follows.
	label = Regexp(`(?:[=:]|(?:^|\s)--?[\w.-]+\s)[\s"']*$`)
)

// commitLength is the number of hex digits of a commit of Git.
const commitLength = 40

// IsUUID reports whether a value is a UUID, which is generated like a key, but is the usual id of a record.
func IsUUID(value string) bool { return uuid().MatchString(value) }

// KeysIn returns the parts of a setting that look like a key. A setting is NAME=VALUE, a command, or a line of a log.
func KeysIn(setting string) (keys []string) {
	if m := withSymbols().FindStringSubmatch(setting); m != nil && inValue.isRandom(m[1]) {
		keys = append(keys, m[1])
	}
	for _, at := range urlOrField().FindAllStringSubmatchIndex(setting, -1) {
		if isURL := at[2] >= 0; isURL {
			keys = append(keys, keysInURL(setting[at[2]:at[3]], setting[at[4]:at[5]], setting[at[6]:at[7]])...)
		} else {
			keys = append(keys, keysInField(setting[max(0, at[0]-maxLabel):at[0]], setting[at[0]:at[1]])...)
		}
	}
	return keys
}

// keysInURL returns the keys in what follows the host of a URL.
func keysInURL(scheme, host, rest string) (keys []string) {
	if host == "" {
		return nil // the URL of a file
	}
	limit := inValue // the path is the name of a database or a bucket
	if webScheme().MatchString(scheme) {
		limit = inWebURL
	}
	// The ping of a monitor has a UUID as its key. A local API has the ids of records there.
	isRemote := strings.Contains(host, ".") && !strings.HasPrefix(host, "127.") && !strings.Contains(host, "{")
	for _, at := range partOfURL().FindAllStringIndex(rest, -1) {
		before, part := rest[max(0, at[0]-maxLabel):at[0]], withoutName(rest[at[0]:at[1]], rest[at[1]:])
		if IsUUID(part) && isRemote || limit.fits(before, part) {
			decoded, _ := url.PathUnescape(part)
			keys = append(keys, part, decoded)
		}
	}
	return keys
}

// withoutName returns "" for the NAME= of a parameter. An = at the end of a value is the padding of Base64.
func withoutName(part, after string) string {
	if strings.HasSuffix(part, "=") && after != "" && !strings.ContainsAny(after[:1], "&;#/") {
		return ""
	}
	return part
}

// keysInField returns the keys in a part of a setting that is no URL.
func keysInField(before, field string) (keys []string) {
	if len(field) < inValue.length {
		return nil // as most words of a log are, and isPath asks the file system
	}
	if endsAsName().MatchString(field) || isPath(before, field) {
		return nil
	}
	if len(field) == commitLength && hexRun().MatchString(field) && !label().MatchString(before) {
		return nil // an argument without a name
	}
	field = strings.TrimRight(field, "=")
	if !strings.Contains(field, "/") || isBase64(field) {
		if inValue.fits(before, field) {
			return []string{field}
		}
		return nil
	}
	for part := range strings.SplitSeq(field, "/") { // as in hooks/KEY, whose other parts help to read a report
		if inValue.fits(before, part) {
			keys = append(keys, part)
		}
		before += part + "/"
	}
	return keys
}

// isPath reports whether a field names a file. A key in Base64 may begin with a slash, too, but then no such folder exists.
func isPath(before, field string) bool {
	folder, _, hasSlash := strings.Cut(field[1:], "/")
	if field[0] == '/' && strings.HasSuffix(before, "}") {
		return true // as in {dir}/cache
	}
	if hasSlash && strings.Trim(field[:1]+folder, ".~") == "" {
		return true // as in ../cache
	}
	_, err := os.Lstat(field[:1] + folder)
	return err == nil
}

// isBase64 reports whether the slashes of a field belong to one key.
func isBase64(field string) bool { return hasBothCases(field) && inValue.isRandom(field) }

func hasBothCases(s string) bool {
	return strings.ContainsFunc(s, unicode.IsUpper) && strings.ContainsFunc(s, unicode.IsLower)
}

// fits reports whether a field is a key, or has one after a prefix. before is the text that leads up to it.
func (l keyLimit) fits(before, field string) bool {
	// Base64 has separators at any place. In lower case they join the short parts of a name, as in billing-7d9f8b6c5d-x2k4q.
	if hasBothCases(field) && l.isRandom(field) {
		return true
	}
	return slices.ContainsFunc(letterRun().FindAllStringIndex(field, -1), func(at []int) bool {
		run := field[at[0]:at[1]]
		if hexRun().MatchString(run) {
			return len(run) >= l.hexLength && strings.ContainsFunc(run, unicode.IsLetter) && !isHashAfter(before+field[:at[0]]) && !IsUUID(field)
		}
		return !ulid().MatchString(field) && l.isRandom(run)
	})
}

// beforeCommit matches what a commit follows in the version 1.4.2+COMMIT, and in the image shop/billing:COMMIT.
var beforeCommit = Regexp(`\d\.\d[\w.-]*[+.-]$|[\s=][\w.-]+(?:/[\w.-]+)+:$`)

// isHashAfter reports whether hex digits after a text are a hash or an id. Their shape cannot tell them from a key.
func isHashAfter(before string) bool {
	if mayBeCredential().MatchString(before) {
		return false
	}
	return hashLabel().MatchString(before) || beforeCommit().MatchString(before)
}

// mayBeCredential matches a label such as SECRET_ID= or session_id=.
var mayBeCredential = Regexp(`(?i)(?:key|secret|session|token)\w*\W+$`)

// usualPairs are the 240 most frequent pairs of letters in English words about software. They make up 95% of all pairs there, and 36% in a key.
const usualPairs = "ab ac ad af ag ai ak al am an ap ar as at au av ay ba be bi bl bo br bs bu ca cc ce ch ci ck cl co cr ct cu " +
	"da dd de di dl do dr ds du ea ec ed ee ef eg el em en ep eq er es et ev ew ex fa fe ff fi fl fo fr fu ga ge gh gi gn go gr gs gu " +
	"ha he hi ho ht ia ib ic id ie if ig il im in io ip ir is it iv iz ka ke ki ks la ld le li ll lo ls lt lu ly ma mb me mi mm mo mp ms mu " +
	"na nc nd ne nf ng ni nk nl nn no ns nt nu nv oa ob oc od of og oi ok ol om on oo op or os ot ou ov ow pa pe pi pl po pp pr ps pt pu qu " +
	"ra rc rd re rg ri rk rl rm rn ro rr rs rt ru rv ry sa sc se sh si sl so sp ss st su sw sy ta tc te th ti tl to tp tr ts tt tu ty " +
	"ua ub uc ue ug ui ul um un up ur us ut va ve vi wa we wh wi wn wo wr xe xp xt ys ze"

// isRandom reports whether most neighbours in a text are unusual in a name. In a key, four of five are, and in OrderV2Consumer one of five.
func (l keyLimit) isRandom(s string) bool {
	pairs, unusual := 0, 0
	for _, run := range letterRun().FindAllString(s, -1) {
		for i := 1; i < len(run); i++ {
			if unicode.IsDigit(rune(run[i-1])) && unicode.IsDigit(rune(run[i])) {
				continue // a number says nothing, as in 20260105T120000Z
			}
			pairs++
			if !isUsualAt(run, i) {
				unusual++
			}
		}
	}
	return len(s) >= l.length && pairs >= l.length*3/4 && unusual*2 > pairs
}

// isUsualAt reports whether a name may well have the character at i after the ones before it.
func isUsualAt(run string, i int) bool {
	if unicode.IsLower(rune(run[i-1])) && unicode.IsUpper(rune(run[i])) {
		return false
	}
	if i > 1 && run[i] == run[i-1] && run[i] == run[i-2] {
		return false
	}
	return strings.Contains(usualPairs, strings.ToLower(run[i-1:i+1]))
}
