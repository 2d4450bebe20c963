import JSON
import Testing

@testable import ReconcilerRuntimeCore

@Suite struct `Certificate roles of an earlier version` {
  private func role(_ name: String, _ keys: String...) -> JSONValue {
    ["name": .string(name), "permissions": .array(keys.map { ["key": .string($0)] })]
  }

  private var merge: CertificateRolesMerge {
    CertificateRolesMerge(
      own: [role("manager", "/a/", "/b/", "/new/"), role("node", "/n/"), role("proxy", "/p/")],
      offered: [role("manager", "/a/", "/b/"), role("node", "/n/")])
  }

  @Test func `give way to this version's where nobody has touched them`() {
    #expect(merge.roles(instead: merge.offered) == merge.own)
  }

  @Test func `get what is new where an administrator has changed them`() {
    let changed = [role("manager", "/a/", "/mine/"), role("backup", "/")]
    #expect(
      merge.roles(instead: changed) == [
        role("manager", "/a/", "/mine/", "/new/"), role("backup", "/"), role("node", "/n/"),
        role("proxy", "/p/"),
      ])
    // Offered once, it is the administrator's: taken out, it stays out.
    let later = CertificateRolesMerge(own: merge.own, offered: merge.own)
    #expect(
      later.roles(instead: [role("manager", "/a/"), role("node", "/n/"), role("proxy", "/p/")])
        == [role("manager", "/a/"), role("node", "/n/"), role("proxy", "/p/")])
  }
}
