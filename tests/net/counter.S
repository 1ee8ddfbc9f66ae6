/*
 * counter.S: a guest of one sector that counts HZ times a second, in a register and in the second
 * sector of its disk. The two disagree if a write was lost, if stale memory was resumed, or if two
 * copies ran. That sector holds three 32-bit numbers: the count, the boots and the disagreements.
 */
#define COUNT 0x8000
#define BOOTS 0x8004
#define ERRORS 0x8008
#define READ 0x0201
#define WRITE 0x0301
#define ACPI_STATUS 0x600
#define ACPI_ENABLE 0x602
#define ACPI_CONTROL 0x604
#define POWER_BUTTON 0x100
#define POWER_OFF 0x2000

	.code16
	.globl _start
_start:
	cli
	xorw %ax, %ax
	movw %ax, %ds
	movw %ax, %es
	movw %ax, %ss
	movw $0x7c00, %sp
	movb $0x34, %al		/* the timer's rate */
	outb %al, $0x43
	movw $(1193182 / HZ), %ax
	outb %al, $0x40
	movb %ah, %al
	outb %al, $0x40
	movw $ACPI_ENABLE, %dx
	movw $POWER_BUTTON, %ax
	outw %ax, %dx
	movw $READ, %ax
	call disk
	incl BOOTS

count:	incl COUNT
	movl COUNT, %esi
	movw $WRITE, %ax
	call disk
#ifdef SECOND_DISK		/* It gets each count after the first one. */
	movw $WRITE, %ax
	movw $0x81, %dx
	call any_disk
#endif
	sti
	hlt
	movw $ACPI_STATUS, %dx
	inw %dx, %ax
	testw $POWER_BUTTON, %ax
	jnz off
	movw $READ, %ax
	call disk
	cmpl COUNT, %esi
	je count
	incl ERRORS
	jmp count

off:	movw $ACPI_CONTROL, %dx
	movw $POWER_OFF, %ax
	outw %ax, %dx
	jmp off

disk:	movw $0x80, %dx
any_disk:
	movw $COUNT, %bx
	movw $2, %cx
	int $0x13
	ret

	.org 510
	.byte 0x55, 0xaa
