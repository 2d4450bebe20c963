/// A file's bytes, in memory only where they are looked at: the system may take them back at any
/// time.
///
/// The length is fixed. The bytes change if the file is damaged, and stay if it is deleted.
public protocol MappedFile: AnyObject {
  /// Valid as long as this object lives.
  @unsafe var bytes: UnsafeRawBufferPointer { get }
  /// The pages that were looked at are not in memory any more; looking again brings them back.
  func releasePages()
}
