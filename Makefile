# make run      starts a cluster of three nodes on this machine; with TRANSPORT=zmq over ZeroMQ
# make bench    tells which transport is faster on this machine
# make test     runs everything that checks this project
# make check    the same without the Debian package, deployment files, browser, DocC and the examples' packages
# make quick    checks the format, and runs the fast tests, which start no node
# make test-upgrade   upgrades real nodes from the last release, or from FROM=0.2.0, which it builds once
# make test-install   builds a package that depends on a clone, and runs it as a cluster
# make soak     runs chaos in virtual time until stopped
# make fuzz     tries every decoder with a million inputs
# make docs     writes the tables of settings and metrics into the documents
# make build    builds the release executable
# make dist     writes the executable without symbols into dist/, and the symbols beside it
# make deb      writes the Debian package into dist/
# make format   formats the Swift code
# make clean    removes everything that was built, and the databases of make run
#
# All but clean first install what is missing.

.PHONY: run bench test check quick test-upgrade test-install soak fuzz docs build dist deb format clean install install-for-packages install-for-tests

run: build
	scripts/run-cluster $(TRANSPORT)

bench: build
	.build/release/auto-cluster-sync bench transports

test: install-for-tests
	scripts/check

check: install-for-tests
	scripts/check --everyday

quick: install-for-tests
	scripts/check-quick

test-upgrade: build
	AUTO_CLUSTER_SYNC=.build/release/auto-cluster-sync scripts/test-upgrade $(FROM)

test-install: install
	scripts/check-library --install

soak: install
	scripts/soak

fuzz: install-for-tests
	scripts/fuzz

docs: install-for-tests
	AUTO_CLUSTER_SYNC_WRITE_DOCS=1 swift test --filter 'AppTests.*(Document|ShippedConfiguration)'

build: install
	swift build -c release --product auto-cluster-sync

dist: build install-for-packages
	scripts/make-dist

deb: build install-for-packages
	scripts/make-deb

format: install
	swift format --in-place --parallel --recursive --configuration .swift-format Package.swift Sources Tests Examples

clean:
	rm -rf .build .build-* dist run

install:
	scripts/install-missing

install-for-packages:
	scripts/install-missing --for-packages

install-for-tests:
	scripts/install-missing --for-tests
