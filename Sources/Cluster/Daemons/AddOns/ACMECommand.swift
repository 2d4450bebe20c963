import ACME
import Base
public import CommandKit

extension Command {
  public static let acme = Command(
    "acme", summary: "Obtain and renew TLS certificates (started by addon enable acme)."
  ) {
    var flags = FlagSet(command: "keelson acme")
    flags.declareAddOnProcessFlags()
    flags.declare("acme-server", .text, help: "URL of the ACME directory")
    flags.declare("email", .text, help: "contact address of the ACME account")
    flags.declare("ca-file", .text, help: "CA certificates that verify the ACME server")
    return flags
  } runWithValues: { values in
    runAddOnProcess("acme", values) { client, _, logger in
      try CertificateIssuer(
        server: values.text("acme-server"), email: values.nonEmptyText("email"),
        caFile: values.nonEmptyText("ca-file"), client: client, logger: logger
      ).start()
    }
  }
}
