import Base
import Linux

/// A shell with one kubectl version and its own kubeconfig, cache and namespace.
struct KubectlShell: Sendable {
  let version: KubectlVersion
  let namespace: String
  /// The node that only this shell cordons.
  private let node: String
  private let bash: Program
  private let scratch: ScratchDirectory

  /// Defines `await PATTERN FILE`, which waits up to 30 s for a matching line in a file.
  private static let functions = """
    await() {
      local tries=0
      until grep -q "$1" "$2" 2>/dev/null; do
        tries=$((tries + 1))
        if [ $tries -gt 600 ]; then
          echo "no line with $1 in $2:" >&2
          cat "$2" >&2
          return 1
        fi
        sleep 0.05
      done
    }
    """

  /// `directory` is the cluster directory, whose kubeconfig is copied.
  init(_ version: KubectlVersion, node: String = "n2", of directory: String) async throws {
    self.version = version
    self.node = node
    namespace = "v\(version.major)-\(version.minor)"
    scratch = try ScratchDirectory()
    try Files.makeDirectory("\(scratch.path)/bin")
    try Files.makeSymbolicLink("\(scratch.path)/bin/kubectl", to: version.program.path)
    try Files.makeSymbolicLink("\(scratch.path)/bin/keelson", to: try Program.keelson.get().path)
    _ = try scratch.write("functions", Self.functions)
    let kubeconfig = try Files.read("\(directory)/kubeconfig").text
    let path = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    bash = try Program.bash.get().with(
      ["-c"],
      environment: [
        "PATH=\(scratch.path)/bin:\(path)", "HOME=\(scratch.path)",
        "KUBECONFIG=\(try scratch.write("config", kubeconfig))", "KEELSON_DIR=\(directory)",
        "NO_COLOR=1",
        // By default, kubectl spends a fifth of a short run on garbage collection.
        "GOGC=800",
      ])
    let context = "kubectl config set-context --current --namespace=\(namespace)"
    let outcome = try await bash.run(["cd \(scratch.path) && \(context)"])
    guard outcome.status == 0 else {
      throw ConditionTimeout(what: context, seconds: 0, detail: outcome.description)
    }
  }

  func run(_ command: String, input: String = "") async throws -> ProgramResult {
    // Use separate lines, so that an `&` in the command does not put the setup in the background.
    let script = "cd \(scratch.path) || exit\n. ./functions\n\(command)"
    return try await bash.run([script], input: input, within: .seconds(90))
  }

  /// Runs a whole script, continuing after failures, and returns the failures.
  func failures(of script: KubectlScript) async throws -> [String] {
    var failures: [String] = []
    for step in try script.steps(for: version, namespace: namespace, node: node) {
      if let failure = try await failure(of: step) {
        failures.append("kubectl \(version), \(script.name):\(step.line): \(failure)")
      }
    }
    return failures
  }

  private func failure(of step: KubectlScript.Step) async throws -> String? {
    let clock = ContinuousClock()
    let deadline = clock.now + .seconds(30)
    while true {
      let outcome = try await run(step.command, input: step.input)
      guard let failure = step.difference(from: outcome) else { return nil }
      guard step.isRepeated, clock.now < deadline else { return failure }
      try await Task.sleep(for: .milliseconds(100))
    }
  }
}

extension KubectlScript.Step {
  /// Describes how the outcome differs from the expectation, or returns nil if it matches.
  func difference(from outcome: ProgramResult) -> String? {
    let matches =
      outcome.status == status && output.match(lines(outcome.output))
      && errors.map { $0.match(lines(outcome.errors)) } != false
    guard !matches else { return nil }
    let expectedErrors = errors.map { "\nand on standard error:\n\($0.text)" } ?? ""
    return """
      $ \(command)
      expected exit code \(status) and:
      \(output.text)\(expectedErrors)
      got \(outcome)
      """
  }

  private func lines(_ text: String) -> ArraySlice<Substring> {
    var lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    if lines.last == "" { lines.removeLast() }
    return lines[...]
  }
}
