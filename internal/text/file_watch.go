package text

import "sync"

// fileWatches has the list of each call of FilesReadBy that is going on.
var fileWatches = struct {
	sync.Mutex
	lists map[*[]string]bool
}{lists: map[*[]string]bool{}}

// FilesReadBy returns the paths that ReadFile gets while a function runs, also from other goroutines. So a caller learns which further files
// a file names, such as the imports of a schema, without knowing its format.
func FilesReadBy(read func()) []string {
	var paths []string
	fileWatches.Lock()
	fileWatches.lists[&paths] = true
	fileWatches.Unlock()

	read()

	fileWatches.Lock()
	defer fileWatches.Unlock()
	delete(fileWatches.lists, &paths)
	return paths
}

func recordRead(path string) {
	fileWatches.Lock()
	defer fileWatches.Unlock()
	for paths := range fileWatches.lists {
		*paths = append(*paths, path)
	}
}
