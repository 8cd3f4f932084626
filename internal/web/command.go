package web

import "net/http"

func (s *Server) command(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, s.o.Command())
}
