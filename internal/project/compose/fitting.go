package compose

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// Fitting returns the services that may run the same program as a command in the current directory.
func (f File) Fitting(command []string) []*Service {
	dir, _ := os.Getwd()
	places := []string{dir}
	for _, arg := range command {
		// python -m billing.worker names a folder, too.
		for _, path := range []string{relative(arg), strings.ReplaceAll(arg, ".", "/")} {
			places = append(places, filepath.Join(dir, path))
		}
	}
	own := words(slices.Concat([]string{filepath.Base(command[0])}, command[1:])...)
	// services/billing is closer to services/billing/main.py than the root is.
	closeness := func(s *Service) (length int) {
		for _, folder := range s.folders {
			if slices.ContainsFunc(places, func(place string) bool { return isIn(folder, place) }) {
				length = max(length, len(folder))
			}
		}
		return length
	}
	// One image runs "python api.py" and "python worker.py". A service without a command has that of its image, which is not known.
	sameCommand := func(s *Service) int {
		if s.command == nil {
			return 0
		}
		if last := words(filepath.Base(command[len(command)-1])); shared(last, words(s.command...)) == len(last) {
			return 1
		}
		return 0
	}
	// ./bin/billing is built for the service billing.
	sameName := func(s *Service) int { return shared(words(s.Name), own) }

	all := slices.DeleteFunc(slices.Clone(f.Services), func(s *Service) bool {
		return closeness(s) == 0 && (s.folders == nil || sameName(s) < len(words(s.Name)))
	})
	return best(best(best(all, closeness), sameCommand), sameName)
}

// best returns the services with the highest score.
func best(all []*Service, score func(*Service) int) []*Service {
	highest := 0
	for _, s := range all {
		highest = max(highest, score(s))
	}
	return slices.DeleteFunc(all, func(s *Service) bool { return score(s) < highest })
}

func isIn(folder, path string) bool {
	rest, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rest)
}

func words(texts ...string) []string {
	return strings.FieldsFunc(strings.ToLower(strings.Join(texts, " ")), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// shared returns how many of some words are among others.
func shared(some, others []string) (n int) {
	for _, word := range some {
		if slices.Contains(others, word) {
			n++
		}
	}
	return n
}
