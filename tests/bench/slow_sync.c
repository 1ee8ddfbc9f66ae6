/* slow_sync.c: preloaded into a daemon, makes each sync take 20 to 100 ms, and one in 20 a second.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd)
{
	usleep(arc4random_uniform(20) == 0 ? 1000000 : 20000 + arc4random_uniform(80000));
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
	return fsync(fildes);
}
