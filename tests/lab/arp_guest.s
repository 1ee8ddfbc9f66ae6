# A boot sector that keeps asking for 192.0.2.9 on an RTL8139 card, and counts the answers at 0x9000.
	.code16
	.macro put register, value, size
	lea \register(%bp), %dx
	mov $\value, \size
	out \size, %dx
	.endm

start:	xor %si, %si
	mov %si, %ds
	mov %si, 0x9000
	sti
	mov $0xb102, %ax	# PCI BIOS: find the card
	mov $0x8139, %cx
	mov $0x10ec, %dx
	int $0x1a
	mov $0xb10c, %ax	# enable its ports and DMA
	mov $4, %di
	mov $7, %cx
	int $0x1a
	mov $0xb109, %ax	# read its first port
	mov $0x10, %di
	int $0x1a
	and $0xfc, %cl
	mov %cx, %bp
	mov %cx, %dx
	mov $0x7c00 + frame - start, %bx
	mov $6, %cx
1:	in %dx, %al		# copy its MAC address into the frame
	mov %al, 6(%bx)
	mov %al, 22(%bx)
	inc %dx
	inc %bx
	loop 1b

ask:	put 0x37, 0x10, %al	# reset
	put 0x30, 0x10000, %eax	# the receive buffer
	put 0x37, 0x0c, %al	# enable both directions
	put 0x44, 2, %eax	# accept only its own address
	put 0x20, (0x7c00+frame-start), %eax
	put 0x10, 60, %eax	# send
	mov $9, %cx		# half a second
2:	hlt
	loop 2b
	lea 0x3e(%bp), %dx	# bit 0: it has received a frame
	in %dx, %ax
	and $1, %ax
	add %ax, 0x9000
	jmp ask

	.balign 4
frame:	.fill 12, 1, 0xff
	.byte 8, 6, 0, 1, 8, 0, 6, 4, 0, 1
	.byte 0, 0, 0, 0, 0, 0, 192, 0, 2, 8
	.byte 0, 0, 0, 0, 0, 0, 192, 0, 2, 9
	.org 510
	.word 0xaa55
