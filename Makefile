# make run      starts a cluster of three nodes on this machine; with TRANSPORT=zmq over ZeroMQ
# make demo     cuts the link between two nodes, and shows their merge; takes TRANSPORT=zmq, and STEP=1 for pauses
# make bench    tells which transport is faster on this machine
# make test     runs lint, the Swift tests, the acceptance suite and the simulator's regression seeds
# make test-extended  adds packages, browser, examples, budgets and a quarter of each campaign; .ci/run runs both
# make test-exhaustive  adds all seeds, the random model, the drill, the image, bounds on time and memory, DocC, traces,
#                       and the sanitizers, which make test-sanitizers runs alone
# make quick    runs the fast Swift tests in a debug build, which compiles an edit sooner
# make test-upgrade   upgrades real nodes from the last release, or from FROM=VERSION, which it builds once
# make test-install   builds a package that depends on a clone, and runs it as a cluster
# make soak     runs chaos in virtual time until stopped
# make fuzz     tries every decoder with a million inputs
# make docs     writes configs/reference.yaml from the table of settings
# make build    builds the release executable
# make lab      also builds auto-cluster-sync-lab, which has the simulator and the other benchmarks
# make dist     writes both executables without symbols into dist/, and the symbols beside them
# make deb      writes the Debian package into dist/
# make release  writes the archive and the package into dist/, with checksums and licences, and tests them
# make format   formats the Swift code
# make clean    removes everything that was built, and run/ with the databases and configuration of make run
#
# All but clean first install what is missing.

.PHONY: run bench test test-extended test-exhaustive quick test-upgrade test-install soak fuzz docs build build-tests
.PHONY: dist deb release format clean install install-for-packages install-for-tests install-for-extended
.PHONY: install-for-exhaustive demo install-for-demo test-sanitizers build-sanitized lab

run: build
	scripts/run-cluster $(TRANSPORT)

demo: install-for-demo build
	scripts/demo $(TRANSPORT) $(if $(STEP),--step)

bench: build
	.build/release/auto-cluster-sync bench transports

test: build-tests
	scripts/run-tests lint acceptance swift regressions

test-extended: install-for-extended build-tests
	scripts/run-tests extended quarter $(if $(QUARTER),--quarter $(QUARTER))

test-exhaustive: install-for-exhaustive build-tests build-sanitized
	scripts/run-tests exhaustive thread address campaigns measured

test-sanitizers: build-sanitized
	scripts/run-tests thread address

quick: install-for-tests
	scripts/swift-build --debug --build-tests
	scripts/run-tests swift --debug --skip '^(Fuzz|Process|Simulation|TransportConformance|TransportZMQ)Tests'

test-upgrade: build install-for-tests
	.build/checkers/bin/pytest -s Tests/Acceptance/test_upgrade.py $(if $(FROM),--release $(FROM))

test-install: install-for-tests
	.build/checkers/bin/pytest -s Tests/Acceptance/test_install.py

soak: install
	scripts/soak

fuzz: install-for-tests
	scripts/fuzz

docs: build-tests
	AUTO_CLUSTER_SYNC_WRITE_DOCS=1 scripts/run-tests swift --width 1 --only 'AppTests.*(Document|ShippedConfiguration)'

build: install
	@test -x .build/release/auto-cluster-sync || echo "The first build takes 10 to 30 minutes on two cores."
	scripts/swift-build --product auto-cluster-sync

lab: build
	scripts/swift-build --product auto-cluster-sync-lab

build-tests: install-for-tests
	scripts/build-tests

build-sanitized: install-for-tests
	scripts/build-sanitized thread
	scripts/build-sanitized address

dist: lab install-for-packages
	scripts/make-dist

deb: lab install-for-packages
	scripts/make-deb

release: lab install-for-packages install-for-tests
	scripts/make-release

format: install
	swift format --in-place --parallel --recursive --configuration .swift-format Package.swift Sources Tests Examples

clean:
	rm -rf .build .build-* dist run

install:
	scripts/install-missing

install-for-demo:
	scripts/install-missing --for-demo

install-for-packages:
	scripts/install-missing --for-packages

install-for-tests:
	scripts/install-missing --for-tests
	scripts/install-checkers

install-for-extended:
	scripts/install-missing --for-extended

install-for-exhaustive: install-for-extended
	scripts/install-missing --for-exhaustive
