import JSON
import Testing

@testable import ReconcilerRuntimeCore

@Suite struct `Upgrading the roles granted to client certificates` {
  private func role(_ name: String, _ keys: String...) -> JSONValue {
    ["name": .string(name), "permissions": .array(keys.map { ["key": .string($0)] })]
  }

  private var merge: CertificateRolesMerge {
    CertificateRolesMerge(
      defaults: [
        role("manager", "/a/", "/b/", "/new/"), role("node", "/n/"), role("proxy", "/p/"),
      ],
      previousDefaults: [role("manager", "/a/", "/b/"), role("node", "/n/")])
  }

  @Test func `unmodified default roles are replaced with the new defaults`() {
    #expect(merge.mergedRoles(replacing: merge.previousDefaults) == merge.defaults)
  }

  @Test func `roles that an administrator modified receive only the new permissions`() {
    let changed = [role("manager", "/a/", "/mine/"), role("backup", "/")]
    #expect(
      merge.mergedRoles(replacing: changed) == [
        role("manager", "/a/", "/mine/", "/new/"), role("backup", "/"), role("node", "/n/"),
        role("proxy", "/p/"),
      ])
    // A default is added only once. If the administrator removes it, it is not added again.
    let later = CertificateRolesMerge(defaults: merge.defaults, previousDefaults: merge.defaults)
    #expect(
      later.mergedRoles(replacing: [
        role("manager", "/a/"), role("node", "/n/"), role("proxy", "/p/"),
      ])
        == [role("manager", "/a/"), role("node", "/n/"), role("proxy", "/p/")])
  }
}
