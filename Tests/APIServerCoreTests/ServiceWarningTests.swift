import JSON
import Objects
import ReconcilerKit
import Testing

@testable import APIServerCore

/// The text is from Kubernetes' own tests (pkg/api/service/warnings_test.go, since 1.36).
@Suite struct `Warnings about Services` {
  @Test func `externalIPs gets a deprecation warning`() {
    func warnings(_ addresses: JSONValue) -> [String] {
      var service = JSONObject()
      service["spec"] = ["externalIPs": addresses]
      return WriteWarnings.contentWarnings(of: .create(.service, service))
    }
    let text = "spec.externalIPs is deprecated and may no longer be implemented in some clusters"
    #expect(warnings(["192.0.2.1"]) == [text])
    #expect(warnings([]).isEmpty)
  }
}
