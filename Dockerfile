FROM golang:1.27 AS build
WORKDIR /src
# This layer is rebuilt only if go.mod or go.sum change.
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN binary=$(GOFLAGS=-trimpath bash packages/binaries) && bash packages/image "$(dirname "$binary")" /files

# packages/image says which files the binary needs.
FROM scratch
COPY --from=build --chown=65532:65532 /files/ /
USER 65532:65532
EXPOSE 9092 9644
ENTRYPOINT ["/fencepost"]
# Clients cannot reach a loopback address inside the container. Arguments of docker run replace
# this whole line.
CMD ["--listen", "0.0.0.0:9092=127.0.0.1:9092", "--http", "0.0.0.0:9644"]
