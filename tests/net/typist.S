/*
 * typist.S: a guest of one sector that records what is typed into it. The second sector of its disk
 * holds the bytes from its serial port, which it also echoes and puts on its screen. The third and
 * fourth hold the scan codes from its keyboard.
 */
#define SERIAL_LOG 0x8000
#define KEY_LOG 0x8200
#define WRITE_THREE_SECTORS 0x0303
#define COM1 0x3f8
#define COM1_FIFO 0x3fa
#define COM1_STATUS 0x3fd
#define KEYBOARD_VECTOR 0x24

	.code16
	.globl _start
_start:
	cli
	xorw %ax, %ax
	movw %ax, %ds
	movw %ax, %es
	movw %ax, %ss
	movw $0x7c00, %sp
	movw $SERIAL_LOG, %di
	movw $(3 * 512), %cx
	rep stosb
	movl $key, KEYBOARD_VECTOR
	movw $COM1_FIFO, %dx
	movb $0xc7, %al		/* on, and 14 bytes deep */
	outb %al, %dx
	movw $SERIAL_LOG, %di
	movb $'>', %al		/* shows that it has booted */
	stosb

save:	movb $0, changed
	movw $WRITE_THREE_SECTORS, %ax
	movw $SERIAL_LOG, %bx
	movw $2, %cx
	movw $0x80, %dx
	int $0x13
rest:	sti
	hlt
poll:	movw $COM1_STATUS, %dx
	inb %dx, %al
	testb $1, %al
	jnz receive
	cmpb $0, changed
	je rest
	jmp save

receive:
	movw $COM1, %dx
	inb %dx, %al
	outb %al, %dx
	stosb
	movb $0x0e, %ah
	xorw %bx, %bx
	int $0x10
	movb $1, changed
	jmp poll

key:	pushw %ax
	pushw %bx
	inb $0x60, %al
	movw %cs:next_key, %bx
	movb %al, %cs:(%bx)
	incw %cs:next_key
	movb $1, %cs:changed
	movb $0x20, %al		/* ends the interrupt */
	outb %al, $0x20
	popw %bx
	popw %ax
	iret

next_key:
	.word KEY_LOG
changed:
	.byte 0

	.org 510
	.byte 0x55, 0xaa
