import Base
import Testing

@Suite struct `Indirect properties` {
  private struct Holder: Hashable {
    @Indirect var required = [1]
    @IndirectOptional var optional: [Int]?
  }

  @Test func `changing a copy leaves the original unchanged`() {
    let original = Holder(optional: [2])
    var copy = original
    copy.required.append(3)
    copy.optional?.append(4)
    #expect(original.required == [1] && original.optional == [2])
    #expect(copy == Holder(required: [1, 3], optional: [2, 4]))
    copy.optional = nil
    #expect(copy == Holder(required: [1, 3]) && copy != original)
  }

  @Test func `mutating an indirect property does not copy its value`() {
    final class Buffer {}
    struct Owner {
      @Indirect var required = Buffer()
      @IndirectOptional var optional: Buffer? = Buffer()
    }
    var owner = Owner()
    let isUnique = [
      isKnownUniquelyReferenced(&owner.required), isKnownUniquelyReferenced(&owner.optional),
    ]
    #expect(isUnique == [true, true])
  }
}
