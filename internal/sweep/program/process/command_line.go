package process

// windowsCommandLine returns the command line for the arguments of Shell on Windows, "" for other arguments. Go would
// write \" for a quote, which cmd.exe does not read. With /S it removes the outer quotes, and keeps all others.
func windowsCommandLine(args []string) string {
	if len(args) != 3 || args[0] != "cmd" || args[1] != "/C" {
		return ""
	}
	return `cmd /S /C "` + args[2] + `"`
}
