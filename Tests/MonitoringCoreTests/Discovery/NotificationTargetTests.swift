import Base
import MonitoringCore
import Testing

@Suite struct `Webhook target validation` {
  private let allowedAddresses = ["10.244.0.5", "192.0.2.1", "fd00::5"].compactMap { IPAddress($0) }

  @Test(arguments: [
    "127.0.0.1", "127.9.9.9", "0.0.0.0", "169.254.1.1", "224.0.0.1", "::", "::1", "fe80::1",
    "::ffff:7f00:1", "fd00:ec2::1",
  ])
  func `a target is rejected if any of its addresses is local to the host`(text: String) throws {
    let address = try #require(IPAddress(text))
    #expect(
      NotificationTarget.rejectionReason(of: allowedAddresses + [address])?.hasPrefix("\(address) ")
        == true)
  }

  @Test func `a target may be a pod or another host`() {
    #expect(NotificationTarget.rejectionReason(of: allowedAddresses) == nil)
  }
}
