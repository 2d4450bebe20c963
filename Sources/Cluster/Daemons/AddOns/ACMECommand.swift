import ACME
import Base
import ClusterCore
public import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

extension Command {
  public static let acme = Command(
    "acme", summary: "Obtain and renew TLS certificates (started by addon enable acme)."
  ) {
    var flags = FlagSet(command: "keelson acme")
    flags.declareAddOnProcessFlags()
    flags.declare("acme-server", .text, help: "URL of the ACME directory")
    flags.declare("email", .text, help: "contact address of the ACME account")
    flags.declare("ca-file", .text, help: "CA certificates that verify the ACME server")
    flags.declare(
      "dns-provider", .text,
      help: "program for DNS-01 challenges, called as PROGRAM present|cleanup FQDN VALUE")
    return flags
  } runWithValues: { values in
    runAddOnProcess("acme", values) { client, _, logger in
      try CertificateIssuer(
        server: values.text("acme-server"), email: values.nonEmptyText("email"),
        caFile: values.nonEmptyText("ca-file"),
        dnsProvider: values.nonEmptyText("dns-provider").map(dnsProvider), client: client,
        logger: logger
      ).start()
    }
  }
}

private func dnsProvider(at path: String) -> DNSProviderProgram {
  // The add-on still starts, so that it renews the certificates that need no provider.
  if !Files.exists(path) {
    let problem = OperationalProblem(
      .other, "the DNS provider \(path) was missing when the add-on started",
      fix: "install it and run 'keelson up --restart', or correct the setting dns-provider")
    ProcessProblemsFile.set([problem], of: "provider")
  }
  return { arguments, variables in
    var program = ProcessSpecification(path, arguments)
    let inherited = ["HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY"].flatMap { [$0, $0.lowercased()] }
      .compactMap { name in Machine.environmentValue(name).map { "\(name)=\($0)" } }
    program.environment = ["PATH=" + SubprocessResult.searchPath] + inherited + variables
    let result = try SubprocessResult(program, input: Bytes(), timeout: .seconds(300))
    guard result.hasSucceeded else {
      throw CommandError("the DNS provider failed: \(result.errorSummary)")
    }
  }
}
