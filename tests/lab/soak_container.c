/*
 * The init of the soak test's container. Like soak_guest.s, it appends two records a second, here
 * to a file, and acknowledges each when it is flushed. soak_guest.py has both formats.
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#define RECORD_SPACING 4096
#define SECTOR 512
#define PORT 7000

static void power_off(int signal_number)
{
	_exit(0);
}

static bool write_record(int file, uint16_t boot, uint16_t number)
{
	const uint8_t mark[] = {'S',        'O',       'A',          'K',
	                        boot & 255, boot >> 8, number & 255, number >> 8};
	uint8_t record[RECORD_SPACING] = {0};
	for (size_t at = 0; at < SECTOR; at += sizeof mark)
		memcpy(record + at, mark, sizeof mark);
	return pwrite(file, record, sizeof record, (off_t)number * RECORD_SPACING) ==
	           sizeof record &&
	       fsync(file) == 0;
}

static void acknowledge(int card, uint16_t boot, uint16_t number)
{
	const uint8_t bytes[] = {128 | boot >> 7, boot & 127, number >> 7, number & 127};
	struct sockaddr_in all = {
	    .sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {INADDR_BROADCAST}};
	for (size_t i = 0; i < sizeof bytes; i++)
		sendto(card, &bytes[i], 1, 0, (struct sockaddr *)&all, sizeof all);
}

int main(void)
{
	uint16_t boot;
	int file = open("/records", O_WRONLY | O_CLOEXEC), card = socket(AF_INET, SOCK_DGRAM, 0);
	if (file < 0 || getrandom(&boot, sizeof boot, 0) != sizeof boot ||
	    setsockopt(card, SOL_SOCKET, SO_BINDTODEVICE, "eth0", sizeof "eth0") != 0 ||
	    setsockopt(card, SOL_SOCKET, SO_BROADCAST, &(int){1}, sizeof(int)) != 0)
		return 1;
	boot &= 0x3fff;
	signal(SIGPWR, power_off);
	for (uint16_t number = (uint16_t)(lseek(file, 0, SEEK_END) / RECORD_SPACING);;
	     usleep(500000)) {
		if (write_record(file, boot, number))
			acknowledge(card, boot, number++);
	}
}
