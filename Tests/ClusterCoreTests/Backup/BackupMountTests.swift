import Base
import ClusterCore
import JSON
import Testing

@Suite struct `A directory on a file system that is not mounted` {
  @Test func `an unmounted file system is detected from fstab`() {
    let table = FileSystemTable(
      "UUID=1 / ext4 defaults\r\n#a:/b /mnt nfs\n  a:/b\t/mnt/my\\040share/  nfs noauto\n/x none swap\n"
    )
    #expect(table.mountPoints(containing: "/mnt/my share/backups") == ["/mnt/my share"])
    #expect(table.mountPoints(containing: "/mnt/my share") == ["/mnt/my share"])
    #expect(table.mountPoints(containing: "/mnt/my share2").isEmpty)
  }

  @Test func `an unmounted file system is detected from the previous backup's mount point`() {
    var schedule = BackupSchedule(
      HostBackupStatus(host: "c1", interval: nil, since: WallTime(milliseconds: 0)))
    let missing = [("/", "/a/b"), ("/a", "/a/b"), ("/", "/a/b"), ("/a", "/a/b"), ("/", "/c")].map {
      schedule = BackupSchedule(schedule.json) ?? schedule
      do { try schedule.requireSameMount($0, of: $1) } catch { return error.messageWithoutAdvice }
      return ""
    }
    let message = "cannot use the backup directory /a/b: /a is no longer mounted"
    #expect(missing == ["", "", message, "", ""])
  }
}
